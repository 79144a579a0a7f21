# Returns one entry for each embedded file, and one for the invoice.

# Most UBL elements can have attributes, so their value is in #text.
def text: .["#text"];

def party: {
  name: required(.PartyLegalEntity[0].RegistrationName | text),
  vat_id: [.PartyTaxScheme[] | select((.TaxScheme.ID | text) == "VAT") | .CompanyID | text][0]
};

def line:
  (.InvoicedQuantity // .CreditedQuantity) as $quantity
  | {
      id: (.ID | text),
      name: (.Item.Name | text),
      quantity: ($quantity | text),
      unit: $quantity["@unitCode"],
      net: required(.LineExtensionAmount | text),
      vat_percent: (.Item.ClassifiedTaxCategory[0].Percent | text)
    };

# The sender's file name is not used, because it could have any extension.
def extension: {
  "application/pdf": "pdf",
  "image/png": "png",
  "image/jpeg": "jpg",
  "text/csv": "csv",
  "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet": "xlsx",
  "application/vnd.oasis.opendocument.spreadsheet": "ods"
}[.["@mimeCode"]] // "bin";

def attachments($stem):
  [.AdditionalDocumentReference[].Attachment.EmbeddedDocumentBinaryObject | select((text // "") | test("\\S"))]
  | to_entries
  | map({kind: "attachment", name: "\($stem)-\(.key + 1).\(.value | extension)", content: (.value | text)});

def invoice: {
  number: required(.ID | text),
  type_code: ((.InvoiceTypeCode // .CreditNoteTypeCode) | text),
  issued: required(.IssueDate),
  due: (.DueDate // .PaymentMeans[0].PaymentDueDate),
  currency: required(.DocumentCurrencyCode | text),
  seller: (.AccountingSupplierParty.Party | party),
  buyer: (.AccountingCustomerParty.Party | party),
  accounts: [.PaymentMeans[].PayeeFinancialAccount.ID | text | values],
  lines: ((.InvoiceLine // .CreditNoteLine) | map(line)),
  net: required(.LegalMonetaryTotal.TaxExclusiveAmount | text),
  gross: required(.LegalMonetaryTotal.TaxInclusiveAmount | text),
  payable: required(.LegalMonetaryTotal.PayableAmount | text)
};

# Senders reuse file names. The message ID keeps each invoice with its own attachments.
"\($filename | rtrimstr(".json"))-\($context["fairlead.id"])" as $stem
| has("CreditNote") as $credit_note
| (.Invoice // .CreditNote)
| attachments($stem) + [{kind: "invoice", name: "\($stem).json", content: ({$credit_note} + invoice)}]
