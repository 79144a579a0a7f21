<Statement id="17"/>
