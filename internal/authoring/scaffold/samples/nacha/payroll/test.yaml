location: payroll
