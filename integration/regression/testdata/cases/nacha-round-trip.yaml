about: A payroll becomes a NACHA file, then JSON, then a NACHA file again, with its blank fields.
example: recipe-nacha
deployment:
  receive_locations:
    payroll:
      steps:
        - {step: convert, files: [layout.yaml], with: {from: json, to: flat, layout: layout.yaml}}
        - {step: convert, files: [layout.yaml], with: {from: flat, to: json, layout: layout.yaml}}
        - {step: convert, files: [layout.yaml], with: {from: json, to: flat, layout: layout.yaml}}
files:
  payroll/payroll.json: |
    {
      "header": {"destination": "123456780", "origin": "1987654321", "creation_date": "010130", "creation_time": "1200", "destination_name": "BANK", "origin_name": "ACME"},
      "batches": [{
        "header": {"service_class": "220", "company_name": "ACME", "company_id": "1987654321", "entry_class": "PPD", "description": "PAYROLL",
          "effective_date": "010202", "originating_bank": "12345678", "batch_number": 1},
        "entries": [{"detail": {"transaction_code": "22", "receiving_bank": "01234567", "check_digit": "2", "account": "4711", "amount": 2450.10,
          "name": "ADA MOORE", "has_addenda": false, "trace_number": "123456780000001"}}]
      }]
    }
