files:
  partner/batch.xml: <Batch><Order><Customer>acme</Customer></Order><Order><Customer>globex</Customer></Order><Invoice><Customer>acme</Customer></Invoice></Batch>
  partner/truncated.xml: <Batch><Order>
