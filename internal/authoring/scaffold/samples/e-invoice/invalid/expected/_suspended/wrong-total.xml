Broken rules: BR-CO-16
