records:
  - {name: header, tag: H, delimiter: ",", fields: [{name: sender}]}
  - name: orders
    occurs: 0..*
    records:
      - {tag: O, delimiter: ",", fields: [{name: id}]}
      - name: lines
        tag: L
        occurs: 1..*
        fields:
          - {name: item, width: 6}
          - {name: price, type: number, width: 6, pad: "0", decimals: 2}
  - name: trailer
    tag: T
    delimiter: ","
    fields:
      - {name: count, type: integer, control: {count: [orders]}}
