rows: {body: /rows}
row: {properties: {group: /row/group}}
