stays: [statements/camt053-17.xml]
