<?xml version="1.0" encoding="utf-16"?>
<BindingInfo Version="3.5.1.0">
  <ModuleRefCollection>
    <ModuleRef Name="Estate.Processes"><Services><Service Name="Estate.Processes.Approve" State="Started"><Ports><Port Name="In"><ReceivePortRef Name="Approvals" /></Port></Ports></Service></Services></ModuleRef>
  </ModuleRefCollection>
  <SendPortCollection>
    <SendPort Name="Archive Orders" IsStatic="true" IsTwoWay="false">
      <TransmitPipeline Name="Microsoft.BizTalk.DefaultPipelines.PassThruTransmit" />
      <PrimaryTransport>
        <Address>D:\archive\%SourceFileName%</Address>
        <TransportType Name="FILE" Capabilities="11" />
        <TransportTypeData>&lt;CustomProps&gt;&lt;FileName vt="8"&gt;%SourceFileName%&lt;/FileName&gt;&lt;CopyMode vt="8"&gt;2&lt;/CopyMode&gt;&lt;UseTempFileOnWrite vt="8"&gt;-1&lt;/UseTempFileOnWrite&gt;&lt;/CustomProps&gt;</TransportTypeData>
        <RetryCount>12</RetryCount>
        <RetryInterval>10</RetryInterval>
        <ServiceWindowEnabled>true</ServiceWindowEnabled>
        <FromTime>2000-01-01T05:00:00</FromTime>
        <ToTime>2000-01-01T20:59:59</ToTime>
        <OrderedDelivery>false</OrderedDelivery>
        <SendHandler Name="SendHost" />
      </PrimaryTransport>
      <SecondaryTransport>
        <Address>D:\spare\%MessageId%.xml</Address>
        <TransportType Name="FILE" Capabilities="11" />
        <TransportTypeData>&lt;CustomProps&gt;&lt;FileName vt="8"&gt;%MessageId%.xml&lt;/FileName&gt;&lt;CopyMode vt="8"&gt;1&lt;/CopyMode&gt;&lt;/CustomProps&gt;</TransportTypeData>
        <RetryCount>12</RetryCount>
        <RetryInterval>10</RetryInterval>
        <ServiceWindowEnabled>true</ServiceWindowEnabled>
        <FromTime>2000-01-01T05:00:00</FromTime>
        <ToTime>2000-01-01T20:59:59</ToTime>
        <OrderedDelivery>false</OrderedDelivery>
        <SendHandler Name="SendHost" />
      </SecondaryTransport>
      <Filter>&lt;?xml version="1.0" encoding="utf-16"?&gt;
&lt;Filter&gt;
  &lt;Group&gt;
    &lt;Statement Property="BTS.ReceivePortName" Operator="0" Value="Orders" /&gt;
  &lt;/Group&gt;
  &lt;Group&gt;
    &lt;Statement Property="BTS.ReceivePortName" Operator="0" Value="Shared Orders" /&gt;
  &lt;/Group&gt;
&lt;/Filter&gt;</Filter>
      <Transforms />
      <Priority>5</Priority>
      <StopSendingOnFailure>false</StopSendingOnFailure>
    </SendPort>
    <SendPort Name="Partner" IsStatic="true" IsTwoWay="false">
      <TransmitPipeline Name="Microsoft.BizTalk.DefaultPipelines.PassThruTransmit" />
      <PrimaryTransport>
        <Address>sftp://sftp.partner.example:2222/in/%datetime%-%MessageID%.edi</Address>
        <TransportType Name="SFTP" Capabilities="11" />
        <TransportTypeData>&lt;CustomProps&gt;&lt;ServerAddress vt="8"&gt;sftp.partner.example&lt;/ServerAddress&gt;&lt;Port vt="8"&gt;2222&lt;/Port&gt;&lt;FolderPath vt="8"&gt;/in&lt;/FolderPath&gt;&lt;TargetFileName vt="8"&gt;%datetime%-%MessageID%.edi&lt;/TargetFileName&gt;&lt;UserName vt="8"&gt;acme&lt;/UserName&gt;&lt;Password vt="8"&gt;******&lt;/Password&gt;&lt;ClientAuthenticationMode vt="8"&gt;Password&lt;/ClientAuthenticationMode&gt;&lt;SSHServerHostKey vt="8"&gt;ssh-rsa 2048 01:23:45:67:89:ab:cd:ef:01:23:45:67:89:ab:cd:ef&lt;/SSHServerHostKey&gt;&lt;AccessAnySSHServerHostKey vt="8"&gt;False&lt;/AccessAnySSHServerHostKey&gt;&lt;AppendIfExists vt="8"&gt;False&lt;/AppendIfExists&gt;&lt;ConnectionLimit vt="8"&gt;5&lt;/ConnectionLimit&gt;&lt;TransferMode vt="8"&gt;Binary&lt;/TransferMode&gt;&lt;/CustomProps&gt;</TransportTypeData>
        <RetryCount>3</RetryCount>
        <RetryInterval>5</RetryInterval>
        <ServiceWindowEnabled>false</ServiceWindowEnabled>
        <FromTime>2000-01-01T23:00:00</FromTime>
        <ToTime>2000-01-01T22:59:59</ToTime>
        <OrderedDelivery>true</OrderedDelivery>
        <SendHandler Name="SendHost" />
      </PrimaryTransport>
      <SecondaryTransport><Address /></SecondaryTransport>
      <Filter>&lt;?xml version="1.0" encoding="utf-16"?&gt;
&lt;Filter&gt;
  &lt;Group&gt;
    &lt;Statement Property="BTS.ReceivePortName" Operator="0" Value="Payments" /&gt;
    &lt;Statement Property="BTS.InboundTransportType" Operator="0" Value="FTP" /&gt;
  &lt;/Group&gt;
&lt;/Filter&gt;</Filter>
      <Transforms />
      <Priority>5</Priority>
      <StopSendingOnFailure>true</StopSendingOnFailure>
    </SendPort>
    <SendPort Name="Accounting" IsStatic="true" IsTwoWay="false">
      <TransmitPipeline Name="Microsoft.BizTalk.DefaultPipelines.PassThruTransmit" />
      <PrimaryTransport>
        <Address>ftp://10.0.0.8:21/inbox/day.txt</Address>
        <TransportType Name="FTP" Capabilities="11" />
        <TransportTypeData>&lt;CustomProps&gt;&lt;AdapterConfig vt="8"&gt;&amp;lt;Config&amp;gt;&amp;lt;uri&amp;gt;ftp://10.0.0.8:21/inbox/day.txt&amp;lt;/uri&amp;gt;&amp;lt;serverAddress&amp;gt;10.0.0.8&amp;lt;/serverAddress&amp;gt;&amp;lt;serverPort&amp;gt;21&amp;lt;/serverPort&amp;gt;&amp;lt;userName&amp;gt;books&amp;lt;/userName&amp;gt;&amp;lt;password&amp;gt;******&amp;lt;/password&amp;gt;&amp;lt;targetFolder&amp;gt;inbox&amp;lt;/targetFolder&amp;gt;&amp;lt;targetFileName&amp;gt;day.txt&amp;lt;/targetFileName&amp;gt;&amp;lt;representationType&amp;gt;ascii&amp;lt;/representationType&amp;gt;&amp;lt;appendIfExists&amp;gt;False&amp;lt;/appendIfExists&amp;gt;&amp;lt;passiveMode&amp;gt;True&amp;lt;/passiveMode&amp;gt;&amp;lt;useSsl&amp;gt;True&amp;lt;/useSsl&amp;gt;&amp;lt;ftpsConnMode&amp;gt;Implicit&amp;lt;/ftpsConnMode&amp;gt;&amp;lt;useDataProtection&amp;gt;True&amp;lt;/useDataProtection&amp;gt;&amp;lt;firewallType&amp;gt;Socks5&amp;lt;/firewallType&amp;gt;&amp;lt;firewallAddress&amp;gt;10.0.0.1&amp;lt;/firewallAddress&amp;gt;&amp;lt;firewallPort&amp;gt;1080&amp;lt;/firewallPort&amp;gt;&amp;lt;firewallUserName&amp;gt;proxy&amp;lt;/firewallUserName&amp;gt;&amp;lt;beforePut&amp;gt;SITE UMASK 022; NOOP&amp;lt;/beforePut&amp;gt;&amp;lt;/Config&amp;gt;&lt;/AdapterConfig&gt;&lt;/CustomProps&gt;</TransportTypeData>
        <RetryCount>3</RetryCount>
        <RetryInterval>5</RetryInterval>
        <ServiceWindowEnabled>false</ServiceWindowEnabled>
        <FromTime>2000-01-01T23:00:00</FromTime>
        <ToTime>2000-01-01T22:59:59</ToTime>
        <OrderedDelivery>false</OrderedDelivery>
        <SendHandler Name="SendHost" />
      </PrimaryTransport>
      <SecondaryTransport><Address /></SecondaryTransport>
      <Filter>&lt;?xml version="1.0" encoding="utf-16"?&gt;
&lt;Filter&gt;
  &lt;Group&gt;
    &lt;Statement Property="BTS.ReceivePortName" Operator="0" Value="Mails" /&gt;
    &lt;Statement Property="POP3.Subject" Operator="0" Value="Day &amp;quot;1&amp;quot;" /&gt;
  &lt;/Group&gt;
&lt;/Filter&gt;</Filter>
      <Transforms />
      <Priority>5</Priority>
      <StopSendingOnFailure>false</StopSendingOnFailure>
    </SendPort>
    <SendPort Name="Notify" IsStatic="true" IsTwoWay="false">
      <TransmitPipeline Name="Microsoft.BizTalk.DefaultPipelines.PassThruTransmit" />
      <PrimaryTransport>
        <Address>mailto:ops@example.com</Address>
        <TransportType Name="SMTP" Capabilities="11" />
        <TransportTypeData>&lt;CustomProps&gt;&lt;To vt="8"&gt;ops@example.com;night@example.com&lt;/To&gt;&lt;From vt="8"&gt;biztalk@example.com&lt;/From&gt;&lt;Subject vt="8"&gt;%SourceFileName%&lt;/Subject&gt;&lt;SMTPHost vt="8"&gt;mail.example.com&lt;/SMTPHost&gt;&lt;SMTPAuthenticate vt="8"&gt;1&lt;/SMTPAuthenticate&gt;&lt;Username vt="8"&gt;biztalk&lt;/Username&gt;&lt;MessagePartsAttachments vt="8"&gt;2&lt;/MessagePartsAttachments&gt;&lt;EmailBodyText vt="8"&gt;See the attachment&lt;/EmailBodyText&gt;&lt;/CustomProps&gt;</TransportTypeData>
        <RetryCount>3</RetryCount>
        <RetryInterval>5</RetryInterval>
        <ServiceWindowEnabled>false</ServiceWindowEnabled>
        <FromTime>2000-01-01T23:00:00</FromTime>
        <ToTime>2000-01-01T22:59:59</ToTime>
        <OrderedDelivery>false</OrderedDelivery>
        <SendHandler Name="SendHost" />
      </PrimaryTransport>
      <SecondaryTransport><Address /></SecondaryTransport>
      <Filter>&lt;?xml version="1.0" encoding="utf-16"?&gt;
&lt;Filter&gt;
  &lt;Group&gt;
    &lt;Statement Property="BTS.ReceivePortName" Operator="0" Value="Payments" /&gt;
  &lt;/Group&gt;
&lt;/Filter&gt;</Filter>
      <Transforms />
      <Priority>5</Priority>
      <StopSendingOnFailure>false</StopSendingOnFailure>
    </SendPort>
    <SendPort Name="Queue Out" IsStatic="true" IsTwoWay="false">
      <TransmitPipeline Name="Microsoft.BizTalk.DefaultPipelines.PassThruTransmit" />
      <PrimaryTransport>
        <Address>FORMATNAME:DIRECT=OS:erp01\PRIVATE$\Orders In</Address>
        <TransportType Name="MSMQ" Capabilities="11" />
        <TransportTypeData>&lt;CustomProps&gt;&lt;AdapterConfig vt="8"&gt;&amp;lt;Config&amp;gt;&amp;lt;queue&amp;gt;FORMATNAME:DIRECT=OS:erp01\PRIVATE$\Orders In&amp;lt;/queue&amp;gt;&amp;lt;transactional&amp;gt;True&amp;lt;/transactional&amp;gt;&amp;lt;/Config&amp;gt;&lt;/AdapterConfig&gt;&lt;/CustomProps&gt;</TransportTypeData>
        <RetryCount>3</RetryCount>
        <RetryInterval>5</RetryInterval>
        <ServiceWindowEnabled>false</ServiceWindowEnabled>
        <FromTime>2000-01-01T23:00:00</FromTime>
        <ToTime>2000-01-01T22:59:59</ToTime>
        <OrderedDelivery>false</OrderedDelivery>
        <SendHandler Name="SendHost" />
      </PrimaryTransport>
      <SecondaryTransport><Address /></SecondaryTransport>
      <Filter>&lt;?xml version="1.0" encoding="utf-16"?&gt;
&lt;Filter&gt;
  &lt;Group&gt;
    &lt;Statement Property="BTS.ReceivePortName" Operator="0" Value="Queues" /&gt;
  &lt;/Group&gt;
&lt;/Filter&gt;</Filter>
      <Transforms />
      <Priority>5</Priority>
      <StopSendingOnFailure>false</StopSendingOnFailure>
    </SendPort>
    <SendPort Name="By Type" IsStatic="true" IsTwoWay="false">
      <TransmitPipeline Name="Estate.Pipelines.Sign" />
      <PrimaryTransport>
        <Address>\\files02\types\in\%MessageID%.xml</Address>
        <TransportType Name="FILE" Capabilities="11" />
        <TransportTypeData>&lt;CustomProps&gt;&lt;FileName vt="8"&gt;%MessageID%.xml&lt;/FileName&gt;&lt;CopyMode vt="8"&gt;1&lt;/CopyMode&gt;&lt;Username vt="8"&gt;EXAMPLE\svc&lt;/Username&gt;&lt;Password vt="8"&gt;******&lt;/Password&gt;&lt;/CustomProps&gt;</TransportTypeData>
        <RetryCount>3</RetryCount>
        <RetryInterval>5</RetryInterval>
        <ServiceWindowEnabled>false</ServiceWindowEnabled>
        <FromTime>2000-01-01T23:00:00</FromTime>
        <ToTime>2000-01-01T22:59:59</ToTime>
        <OrderedDelivery>false</OrderedDelivery>
        <SendHandler Name="SendHost" />
      </PrimaryTransport>
      <SecondaryTransport><Address /></SecondaryTransport>
      <Filter>&lt;?xml version="1.0" encoding="utf-16"?&gt;
&lt;Filter&gt;
  &lt;Group&gt;
    &lt;Statement Property="BTS.MessageType" Operator="0" Value="http://example#Order" /&gt;
  &lt;/Group&gt;
  &lt;Group&gt;
    &lt;Statement Property="BTS.ReceivePortName" Operator="0" Value="Queues" /&gt;
  &lt;/Group&gt;
&lt;/Filter&gt;</Filter>
      <Transforms><Transform FullName="Estate.Maps.ToPartner" /></Transforms>
      <Priority>1</Priority>
      <StopSendingOnFailure>false</StopSendingOnFailure>
    </SendPort>
    <SendPort Name="Web" IsStatic="true" IsTwoWay="false">
      <TransmitPipeline Name="Microsoft.BizTalk.DefaultPipelines.PassThruTransmit" />
      <PrimaryTransport>
        <Address>https://ws.example/orders</Address>
        <TransportType Name="WCF-WSHttp" Capabilities="11" />
        <TransportTypeData>&lt;CustomProps /&gt;</TransportTypeData>
        <RetryCount>3</RetryCount>
        <RetryInterval>5</RetryInterval>
        <ServiceWindowEnabled>false</ServiceWindowEnabled>
        <FromTime>2000-01-01T23:00:00</FromTime>
        <ToTime>2000-01-01T22:59:59</ToTime>
        <OrderedDelivery>false</OrderedDelivery>
        <SendHandler Name="SendHost" />
      </PrimaryTransport>
      <SecondaryTransport><Address /></SecondaryTransport>
      <Filter>&lt;?xml version="1.0" encoding="utf-16"?&gt;
&lt;Filter&gt;
  &lt;Group&gt;
    &lt;Statement Property="BTS.ReceivePortName" Operator="0" Value="Orders" /&gt;
  &lt;/Group&gt;
&lt;/Filter&gt;</Filter>
      <Transforms />
      <Priority>5</Priority>
      <StopSendingOnFailure>false</StopSendingOnFailure>
    </SendPort>
    <SendPort Name="Dynamic" IsStatic="false" IsTwoWay="false">
      <TransmitPipeline Name="Microsoft.BizTalk.DefaultPipelines.PassThruTransmit" />
      <PrimaryTransport>
        <Address></Address>
        <TransportType Name="FILE" Capabilities="11" />
        <TransportTypeData>&lt;CustomProps /&gt;</TransportTypeData>
        <RetryCount>3</RetryCount>
        <RetryInterval>5</RetryInterval>
        <ServiceWindowEnabled>false</ServiceWindowEnabled>
        <FromTime>2000-01-01T23:00:00</FromTime>
        <ToTime>2000-01-01T22:59:59</ToTime>
        <OrderedDelivery>false</OrderedDelivery>
        <SendHandler Name="SendHost" />
      </PrimaryTransport>
      <SecondaryTransport><Address /></SecondaryTransport>
      <Filter></Filter>
      <Transforms />
      <Priority>5</Priority>
      <StopSendingOnFailure>false</StopSendingOnFailure>
    </SendPort>
  </SendPortCollection>
  <DistributionListCollection>
    <DistributionList Name="Everybody"><SendPorts><SendPortRef Name="Notify" /></SendPorts><Filter>&lt;?xml version="1.0" encoding="utf-16"?&gt;
&lt;Filter&gt;
  &lt;Group&gt;
    &lt;Statement Property="BTS.ReceivePortName" Operator="0" Value="Mails" /&gt;
  &lt;/Group&gt;
&lt;/Filter&gt;</Filter></DistributionList>
  </DistributionListCollection>
  <ReceivePortCollection>
    <ReceivePort Name="Orders" IsTwoWay="false">
      <ReceiveLocations>
        <ReceiveLocation Name="Orders From Disk">
          <Address>D:\orders\*.xml</Address>
          <ReceiveLocationServiceWindowEnabled>true</ReceiveLocationServiceWindowEnabled>
          <ReceiveLocationFromTime>2000-01-01T05:35:00</ReceiveLocationFromTime>
          <ReceiveLocationToTime>2000-01-01T04:55:00</ReceiveLocationToTime>
          <ReceiveLocationTransportType Name="FILE" />
          <ReceiveLocationTransportTypeData>&lt;CustomProps&gt;&lt;FileMask vt="8"&gt;*.xml&lt;/FileMask&gt;&lt;PollingInterval vt="8"&gt;60000&lt;/PollingInterval&gt;&lt;BatchSize vt="8"&gt;20&lt;/BatchSize&gt;&lt;RenameReceivedFiles vt="8"&gt;-1&lt;/RenameReceivedFiles&gt;&lt;RemoveReceivedFileRetryCount vt="8"&gt;5&lt;/RemoveReceivedFileRetryCount&gt;&lt;/CustomProps&gt;</ReceiveLocationTransportTypeData>
          <ReceivePipeline Name="Microsoft.BizTalk.DefaultPipelines.PassThruReceive" />
          <Enable>true</Enable>
          <ReceiveHandler Name="ReceiveHost" />
        </ReceiveLocation>
        <ReceiveLocation Name="Orders By FTP">
          <Address>ftp://ftp.supplier.example:21/out/*.edi</Address>
          <ReceiveLocationServiceWindowEnabled>false</ReceiveLocationServiceWindowEnabled>
          <ReceiveLocationFromTime>2000-01-01T00:00:00</ReceiveLocationFromTime>
          <ReceiveLocationToTime>2000-01-01T23:59:59</ReceiveLocationToTime>
          <ReceiveLocationTransportType Name="FTP" />
          <ReceiveLocationTransportTypeData>&lt;CustomProps&gt;&lt;AdapterConfig vt="8"&gt;&amp;lt;Config&amp;gt;&amp;lt;serverAddress&amp;gt;ftp.supplier.example&amp;lt;/serverAddress&amp;gt;&amp;lt;serverPort&amp;gt;21&amp;lt;/serverPort&amp;gt;&amp;lt;userName&amp;gt;orders&amp;lt;/userName&amp;gt;&amp;lt;password&amp;gt;******&amp;lt;/password&amp;gt;&amp;lt;fileMask&amp;gt;*.edi&amp;lt;/fileMask&amp;gt;&amp;lt;targetFolder&amp;gt;/out&amp;lt;/targetFolder&amp;gt;&amp;lt;representationType&amp;gt;binary&amp;lt;/representationType&amp;gt;&amp;lt;passiveMode&amp;gt;True&amp;lt;/passiveMode&amp;gt;&amp;lt;pollingUnitOfMeasure&amp;gt;Minutes&amp;lt;/pollingUnitOfMeasure&amp;gt;&amp;lt;pollingInterval&amp;gt;2&amp;lt;/pollingInterval&amp;gt;&amp;lt;deleteAfterDownload&amp;gt;False&amp;lt;/deleteAfterDownload&amp;gt;&amp;lt;enableTimeComparison&amp;gt;True&amp;lt;/enableTimeComparison&amp;gt;&amp;lt;redownloadInterval&amp;gt;-1&amp;lt;/redownloadInterval&amp;gt;&amp;lt;maximumNumberOfFiles&amp;gt;50&amp;lt;/maximumNumberOfFiles&amp;gt;&amp;lt;maxFileSize&amp;gt;10&amp;lt;/maxFileSize&amp;gt;&amp;lt;useNLST&amp;gt;True&amp;lt;/useNLST&amp;gt;&amp;lt;useSsl&amp;gt;False&amp;lt;/useSsl&amp;gt;&amp;lt;firewallType&amp;gt;NoFirewall&amp;lt;/firewallType&amp;gt;&amp;lt;newSetting&amp;gt;x y&amp;lt;/newSetting&amp;gt;&amp;lt;/Config&amp;gt;&lt;/AdapterConfig&gt;&lt;/CustomProps&gt;</ReceiveLocationTransportTypeData>
          <ReceivePipeline Name="Microsoft.BizTalk.DefaultPipelines.PassThruReceive" />
          <Enable>true</Enable>
          <ReceiveHandler Name="ReceiveHost" />
        </ReceiveLocation>
      </ReceiveLocations>
      <Tracking>1</Tracking>
      <Transforms />
    </ReceivePort>
    <ReceivePort Name="Shared Orders" IsTwoWay="false">
      <ReceiveLocations>
        <ReceiveLocation Name="Shared">
          <Address>\\files01\warehouse\out\orders\*.*</Address>
          <ReceiveLocationServiceWindowEnabled>false</ReceiveLocationServiceWindowEnabled>
          <ReceiveLocationFromTime>2000-01-01T00:00:00</ReceiveLocationFromTime>
          <ReceiveLocationToTime>2000-01-01T23:59:59</ReceiveLocationToTime>
          <ReceiveLocationTransportType Name="FILE" />
          <ReceiveLocationTransportTypeData>&lt;CustomProps&gt;&lt;FileMask vt="8"&gt;*.*&lt;/FileMask&gt;&lt;PollingInterval vt="8"&gt;60000&lt;/PollingInterval&gt;&lt;/CustomProps&gt;</ReceiveLocationTransportTypeData>
          <ReceivePipeline Name="Microsoft.BizTalk.DefaultPipelines.XMLReceive" />
          <Enable>true</Enable>
          <ReceiveHandler Name="ReceiveHost" />
        </ReceiveLocation>
      </ReceiveLocations>
      <Tracking>0</Tracking>
      <Transforms />
    </ReceivePort>
    <ReceivePort Name="Payments" IsTwoWay="false">
      <ReceiveLocations>
        <ReceiveLocation Name="Payments">
          <Address>ftp://bank.example:990/pay/*</Address>
          <ReceiveLocationServiceWindowEnabled>true</ReceiveLocationServiceWindowEnabled>
          <ReceiveLocationFromTime>2000-01-01T22:00:00</ReceiveLocationFromTime>
          <ReceiveLocationToTime>2000-01-01T21:59:59</ReceiveLocationToTime>
          <ReceiveLocationTransportType Name="FTP" />
          <ReceiveLocationTransportTypeData>&lt;CustomProps&gt;&lt;AdapterConfig vt="8"&gt;&amp;lt;Config&amp;gt;&amp;lt;serverAddress&amp;gt;bank.example&amp;lt;/serverAddress&amp;gt;&amp;lt;serverPort&amp;gt;990&amp;lt;/serverPort&amp;gt;&amp;lt;userName&amp;gt;acme&amp;lt;/userName&amp;gt;&amp;lt;password&amp;gt;******&amp;lt;/password&amp;gt;&amp;lt;fileMask&amp;gt;*&amp;lt;/fileMask&amp;gt;&amp;lt;targetFolder&amp;gt;pay&amp;lt;/targetFolder&amp;gt;&amp;lt;useSsl&amp;gt;True&amp;lt;/useSsl&amp;gt;&amp;lt;ftpsConnMode&amp;gt;Implicit&amp;lt;/ftpsConnMode&amp;gt;&amp;lt;passiveMode&amp;gt;True&amp;lt;/passiveMode&amp;gt;&amp;lt;pollingUnitOfMeasure&amp;gt;Seconds&amp;lt;/pollingUnitOfMeasure&amp;gt;&amp;lt;pollingInterval&amp;gt;0&amp;lt;/pollingInterval&amp;gt;&amp;lt;clientCertificateHash&amp;gt;AB CD&amp;lt;/clientCertificateHash&amp;gt;&amp;lt;/Config&amp;gt;&lt;/AdapterConfig&gt;&lt;/CustomProps&gt;</ReceiveLocationTransportTypeData>
          <ReceivePipeline Name="Microsoft.BizTalk.DefaultPipelines.PassThruReceive" />
          <Enable>true</Enable>
          <ReceiveHandler Name="PaymentHost" />
        </ReceiveLocation>
      </ReceiveLocations>
      <Tracking>0</Tracking>
      <Transforms />
    </ReceivePort>
    <ReceivePort Name="Mails" IsTwoWay="false">
      <ReceiveLocations>
        <ReceiveLocation Name="Mails">
          <Address>POP3://pop.example:995#shop</Address>
          <ReceiveLocationServiceWindowEnabled>false</ReceiveLocationServiceWindowEnabled>
          <ReceiveLocationFromTime>2000-01-01T00:00:00</ReceiveLocationFromTime>
          <ReceiveLocationToTime>2000-01-01T23:59:59</ReceiveLocationToTime>
          <ReceiveLocationTransportType Name="POP3" />
          <ReceiveLocationTransportTypeData>&lt;CustomProps&gt;&lt;AdapterConfig vt="8"&gt;&amp;lt;Config&amp;gt;&amp;lt;mailServer&amp;gt;pop.example&amp;lt;/mailServer&amp;gt;&amp;lt;serverPort&amp;gt;995&amp;lt;/serverPort&amp;gt;&amp;lt;userName&amp;gt;shop&amp;lt;/userName&amp;gt;&amp;lt;password&amp;gt;******&amp;lt;/password&amp;gt;&amp;lt;authenticationScheme&amp;gt;Basic&amp;lt;/authenticationScheme&amp;gt;&amp;lt;sslRequired&amp;gt;True&amp;lt;/sslRequired&amp;gt;&amp;lt;applyMIME&amp;gt;True&amp;lt;/applyMIME&amp;gt;&amp;lt;bodyPartIndex&amp;gt;0&amp;lt;/bodyPartIndex&amp;gt;&amp;lt;bodyPartContentType&amp;gt;text/xml&amp;lt;/bodyPartContentType&amp;gt;&amp;lt;pollingInterval&amp;gt;5&amp;lt;/pollingInterval&amp;gt;&amp;lt;pollingUnitOfMeasure&amp;gt;Minutes&amp;lt;/pollingUnitOfMeasure&amp;gt;&amp;lt;errorThreshold&amp;gt;10&amp;lt;/errorThreshold&amp;gt;&amp;lt;/Config&amp;gt;&lt;/AdapterConfig&gt;&lt;/CustomProps&gt;</ReceiveLocationTransportTypeData>
          <ReceivePipeline Name="Microsoft.BizTalk.DefaultPipelines.PassThruReceive" />
          <Enable>true</Enable>
          <ReceiveHandler Name="ReceiveHost" />
          <ScheduleRecurrenceType>Weekly</ScheduleRecurrenceType>
          <ScheduleRecurrenceInterval>1</ScheduleRecurrenceInterval>
          <ScheduleDaysOfWeek>Monday Wednesday</ScheduleDaysOfWeek>
        </ReceiveLocation>
      </ReceiveLocations>
      <Tracking>0</Tracking>
      <Transforms />
    </ReceivePort>
    <ReceivePort Name="Queues" IsTwoWay="false">
      <ReceiveLocations>
        <ReceiveLocation Name="Queue In">
          <Address>FORMATNAME:DIRECT=OS:erp01\PRIVATE$\OUT</Address>
          <ReceiveLocationServiceWindowEnabled>false</ReceiveLocationServiceWindowEnabled>
          <ReceiveLocationFromTime>2000-01-01T00:00:00</ReceiveLocationFromTime>
          <ReceiveLocationToTime>2000-01-01T23:59:59</ReceiveLocationToTime>
          <ReceiveLocationTransportType Name="MSMQ" />
          <ReceiveLocationTransportTypeData>&lt;CustomProps&gt;&lt;AdapterConfig vt="8"&gt;&amp;lt;Config&amp;gt;&amp;lt;queue&amp;gt;FORMATNAME:DIRECT=OS:erp01\PRIVATE$\OUT&amp;lt;/queue&amp;gt;&amp;lt;batchSize&amp;gt;20&amp;lt;/batchSize&amp;gt;&amp;lt;transactional&amp;gt;True&amp;lt;/transactional&amp;gt;&amp;lt;serialProcessing&amp;gt;False&amp;lt;/serialProcessing&amp;gt;&amp;lt;/Config&amp;gt;&lt;/AdapterConfig&gt;&lt;/CustomProps&gt;</ReceiveLocationTransportTypeData>
          <ReceivePipeline Name="Microsoft.BizTalk.DefaultPipelines.PassThruReceive" />
          <Enable>true</Enable>
          <ReceiveHandler Name="ReceiveHost" />
        </ReceiveLocation>
      </ReceiveLocations>
      <Tracking>0</Tracking>
      <Transforms />
    </ReceivePort>
    <ReceivePort Name="Lookups" IsTwoWay="false">
      <ReceiveLocations>
        <ReceiveLocation Name="Lookups">
          <Address>SQL://db/orders</Address>
          <ReceiveLocationServiceWindowEnabled>false</ReceiveLocationServiceWindowEnabled>
          <ReceiveLocationFromTime>2000-01-01T00:00:00</ReceiveLocationFromTime>
          <ReceiveLocationToTime>2000-01-01T23:59:59</ReceiveLocationToTime>
          <ReceiveLocationTransportType Name="SQL" />
          <ReceiveLocationTransportTypeData>&lt;CustomProps /&gt;</ReceiveLocationTransportTypeData>
          <ReceivePipeline Name="Microsoft.BizTalk.DefaultPipelines.PassThruReceive" />
          <Enable>true</Enable>
          <ReceiveHandler Name="ReceiveHost" />
        </ReceiveLocation>
      </ReceiveLocations>
      <Tracking>0</Tracking>
      <Transforms />
    </ReceivePort>
    <ReceivePort Name="Service" IsTwoWay="true">
      <ReceiveLocations>
        <ReceiveLocation Name="Service">
          <Address>/orders.svc</Address>
          <ReceiveLocationServiceWindowEnabled>false</ReceiveLocationServiceWindowEnabled>
          <ReceiveLocationFromTime>2000-01-01T00:00:00</ReceiveLocationFromTime>
          <ReceiveLocationToTime>2000-01-01T23:59:59</ReceiveLocationToTime>
          <ReceiveLocationTransportType Name="WCF-BasicHttp" />
          <ReceiveLocationTransportTypeData>&lt;CustomProps /&gt;</ReceiveLocationTransportTypeData>
          <ReceivePipeline Name="Microsoft.BizTalk.DefaultPipelines.PassThruReceive" />
          <Enable>true</Enable>
          <ReceiveHandler Name="ReceiveHost" />
        </ReceiveLocation>
      </ReceiveLocations>
      <Tracking>0</Tracking>
      <Transforms />
    </ReceivePort>
  </ReceivePortCollection>
  <PartyCollection xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:nil="true" />
</BindingInfo>
