about: Without strict, a mapping keeps floating point, mixed types, dropped objects and zone abbreviations.
since: 0.7.0
location:
  steps:
    - step: transform
      with:
        program: |
          map({total: (.price * 3), twice: (.qty * 2), large: (.qty > 1000), invoice: (.text | capture("INV-(?<n>[0-9]+)").n),
            day: ("18.06.27 00:47 CEST" | strptime("%d.%m.%Y %H:%M %Z") | strftime("%y%m%d")),
            times: ("2027-01-05T23:30:00.5Z" | fromdate | [., . * 1000, floor / 7, gmtime, todate, (floor | gmtime | mktime)])})
files:
  in/payments.json: '[{"price":19.90,"qty":"12","text":"INV-17"},{"price":1,"qty":"1","text":"rent"}]'
