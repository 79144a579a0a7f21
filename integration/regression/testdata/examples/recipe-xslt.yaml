needs: [xsltproc]
