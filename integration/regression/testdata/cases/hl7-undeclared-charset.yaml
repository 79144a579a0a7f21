about: ISO 8859-1 messages without MSH-18 are edited and written back.
location:
  steps:
    - {step: convert, with: {from: hl7, to: json}}
    - {step: transform, with: {program: '.MSH.MSH_6_1 = if .MSH.MSH_10_1 == "1" then "Ulm" else "Plzeň" end'}}
    - {step: convert, with: {from: json, to: hl7}}
files:
  # Both have the segment PID|Jörg.
  in/fits.hl7: !!binary TVNIfF5+XCZ8QXxCfEN8RHwyMDI2MDMwMXx8QURUXkEwOHwxfFB8Mi41DVBJRHxK9nJnDQ==
  in/exceeds.hl7: !!binary TVNIfF5+XCZ8QXxCfEN8RHwyMDI2MDMwMXx8QURUXkEwOHwyfFB8Mi41DVBJRHxK9nJnDQ==
