properties: {sql.column.id: "1", sql.column.type: created, sql.column.aggregateid: "17"}
