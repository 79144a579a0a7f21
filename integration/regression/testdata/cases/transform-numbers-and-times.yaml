about: A mapping calculates with decimals and times. In one file, a quantity is text.
location:
  steps:
    - step: transform
      with:
        program: |
          map({total: (.price * 3), cents: (.price * 100 | floor), twice: (.qty * 2), large: (.qty > 1000),
            times: ("2001-02-03T23:30:00.5Z" | fromdate | [., . * 1000, todate, (floor | gmtime | mktime)])})
files:
  in/numbers.json: '[{"price":19.90,"qty":12}]'
  in/text.json: '[{"price":19.90,"qty":"12"}]'
