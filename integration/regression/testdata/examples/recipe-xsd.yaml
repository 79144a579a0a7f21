needs: [xmllint]
