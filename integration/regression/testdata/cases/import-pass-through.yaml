about: A script imports BizTalk bindings with the pass-through pipelines, and deploys the result.
command: [import, bindings, --drive, C=/c, bindings.xml]
config_files:
  bindings.xml: |
    <BindingInfo>
      <SendPortCollection>
        <SendPort Name="erp" IsStatic="true" IsTwoWay="false">
          <TransmitPipeline Name="Microsoft.BizTalk.DefaultPipelines.PassThruTransmit"/>
          <PrimaryTransport>
            <Address>C:\erp\%MessageID%.xml</Address>
            <TransportType Name="FILE"/>
            <TransportTypeData><![CDATA[<CustomProps><FileName vt="8">%MessageID%.xml</FileName></CustomProps>]]></TransportTypeData>
            <SendHandler Name="Main"/>
          </PrimaryTransport>
          <Filter><![CDATA[<Filter><Group><Statement Property="BTS.ReceivePortName" Operator="0" Value="orders"/></Group></Filter>]]></Filter>
        </SendPort>
      </SendPortCollection>
      <ReceivePortCollection>
        <ReceivePort Name="orders" IsTwoWay="false">
          <ReceiveLocations>
            <ReceiveLocation Name="orders">
              <Address>C:\orders\*.xml</Address>
              <ReceiveLocationTransportType Name="FILE"/>
              <ReceiveLocationTransportTypeData><![CDATA[<CustomProps><FileMask vt="8">*.xml</FileMask></CustomProps>]]></ReceiveLocationTransportTypeData>
              <ReceivePipeline Name="Microsoft.BizTalk.DefaultPipelines.PassThruReceive"/>
              <Enable>true</Enable>
              <ReceiveHandler Name="Main"/>
            </ReceiveLocation>
          </ReceiveLocations>
        </ReceivePort>
      </ReceivePortCollection>
    </BindingInfo>
files: {orders/1.xml: <Order/>}
