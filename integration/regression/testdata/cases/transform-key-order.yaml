about: A program merges, changes and lists objects. The order of keys becomes that of columns or elements.
location:
  steps:
    - step: transform
      with:
        program: |
          [
            {price: 0, qty: 1} + ., {unit: "kg"} + ., . + {z: 1, b: 2}, {to: {city: "", box: 1}} * .,
            (del(.sku) | .sku = 1), (.y = 1 | .c = 2), (.n += 1 | .d //= 2), ({z: 1, qty} | .sku = 3),
            {k: 1, e: 2}, {e: 1, k: 2}, {(.sku): 1, "a\(.qty)": 2, qty}, pick(.price, .sku),
            with_entries(.key |= "x" + .), (to_entries | reverse | from_entries), order_keys(["to"]),
            ([{w: 1}, {f: 2}] | add), (tojson | fromjson), map_values(1), keys_unsorted, [.to[]], [paths]
          ]
files:
  in/order.json: '{"sku": "bolt", "qty": 2, "price": 1.50, "to": {"zip": "0150", "city": "Oslo"}}'
