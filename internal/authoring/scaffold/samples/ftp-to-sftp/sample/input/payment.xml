<Payment id="17" amount="59.80"/>
