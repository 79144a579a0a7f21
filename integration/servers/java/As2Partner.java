import com.helger.as2lib.cert.CertificateFactory;
import com.helger.as2lib.client.AS2Client;
import com.helger.as2lib.client.AS2ClientRequest;
import com.helger.as2lib.client.AS2ClientResponse;
import com.helger.as2lib.client.AS2ClientSettings;
import com.helger.as2lib.crypto.ECompressionType;
import com.helger.as2lib.crypto.ECryptoAlgorithmCrypt;
import com.helger.as2lib.crypto.ECryptoAlgorithmSign;
import com.helger.as2lib.crypto.IMICMatchingHandler;
import com.helger.as2lib.exception.AS2Exception;
import com.helger.as2lib.message.IMessage;
import com.helger.as2lib.partner.Partnership;
import com.helger.as2lib.partner.SelfFillingPartnershipFactory;
import com.helger.as2lib.processor.DefaultMessageProcessor;
import com.helger.as2lib.processor.receiver.AS2ReceiverModule;
import com.helger.as2lib.processor.storage.MessageFileModule;
import com.helger.as2lib.session.AS2Session;
import com.helger.commons.collection.attr.StringMap;
import com.helger.mail.cte.EContentTransferEncoding;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Runs as2-lib as the partner that as2.sh describes. Arguments: HOST PORT KEYSTORE PASSWORD DATA URL. */
public final class As2Partner extends AS2Client {
    private final CertificateFactory certificates = new CertificateFactory();
    private final Path data;
    private final String url;

    private As2Partner(Path data, String url) {
        this.data = data;
        this.url = url;
    }

    public static void main(String[] args) throws Exception {
        As2Partner partner = new As2Partner(Path.of(args[4]), args[5]);
        AS2Session session = new AS2Session();
        partner.certificates.initDynamicComponent(session, new StringMap(Map.of("type", "pkcs12", "filename", args[2], "password", args[3])));
        partner.listen(session, args[0], args[1]);
        partner.sendForever();
    }

    @Override
    protected void initCertificateFactory(AS2ClientSettings settings, AS2Session session) throws AS2Exception {
        session.setCertificateFactory(certificates);
        session.setCryptoVerifyUseCertificateInBodyPart(false);
    }

    private void listen(AS2Session session, String host, String port) throws AS2Exception {
        initCertificateFactory(null, session);
        Partnership partnership = new Partnership("in");
        partnership.setSenderAS2ID("FAIRLEAD");
        partnership.setSenderX509Alias("fairlead");
        partnership.setReceiverAS2ID("secure");
        partnership.setReceiverX509Alias("peer");
        // Without the algorithms, the MIC omits the headers.
        partnership.setSigningAlgorithm(ECryptoAlgorithmSign.DIGEST_SHA_256);
        partnership.setEncryptAlgorithm(ECryptoAlgorithmCrypt.CRYPT_AES256_CBC);
        SelfFillingPartnershipFactory partnerships = new SelfFillingPartnershipFactory();
        partnerships.addPartnership(partnership);
        session.setPartnershipFactory(partnerships);

        MessageFileModule storage = new MessageFileModule();
        storage.initDynamicComponent(session, new StringMap(Map.of("protocol", "as2", "filename", data + "/in/$msg.headers.subject$")));
        AS2ReceiverModule receiver = new AS2ReceiverModule();
        receiver.initDynamicComponent(session, new StringMap(Map.of("address", host, "port", port, "errordir", data + "/errors")));
        DefaultMessageProcessor processor = new DefaultMessageProcessor();
        session.setMessageProcessor(processor);
        processor.addModule(storage);
        processor.addModule(receiver);
        processor.startActiveModules();
    }

    private void sendForever() throws InterruptedException {
        ExecutorService senders = Executors.newFixedThreadPool(8);
        Set<File> seen = new HashSet<>();
        while (true) {
            for (File mode : data.resolve("out").toFile().listFiles()) {
                for (File file : mode.listFiles()) {
                    if (seen.add(file)) {
                        senders.submit(() -> send(file, mode.getName()));
                    }
                }
            }
            Thread.sleep(50);
        }
    }

    /** Resends only after a transport error, so that a single bad MDN leaves its file unconfirmed. */
    private Void send(File file, String mode) throws IOException, InterruptedException {
        AS2ClientRequest request = new AS2ClientRequest("test")
                .setData(Files.readAllBytes(file.toPath()))
                .setFilename(file.getName())
                .setContentType("application/octet-stream")
                .setContentTransferEncoding(EContentTransferEncoding.BINARY);
        MicCheck mic = new MicCheck();
        AS2ClientSettings settings = settingsFor(mode).setMessageIDFormat(file.getName() + "@as2lib").setMICMatchingHandler(mic);
        AS2ClientResponse response = sendSynchronous(settings, request);
        while (!response.hasMDN()) {
            System.out.println("resending " + file.getName());
            Thread.sleep(300);
            response = sendSynchronous(settings, request);
        }
        if (!response.hasException() && mic.matches && response.getMDNVerificationCertificate() != null) {
            Files.move(file.toPath(), data.resolve("sent").resolve(file.getName()));
        } else {
            System.out.println("bad MDN for " + file.getName() + ": " + response.getAsString());
        }
        return null;
    }

    private AS2ClientSettings settingsFor(String mode) {
        return new AS2ClientSettings()
                .setPartnershipName(mode)
                .setSenderData(mode, "peer@example.com", "peer")
                .setReceiverData("FAIRLEAD", "fairlead", url)
                .setEncryptAndSign(
                        mode.equals("unencrypted") ? null : ECryptoAlgorithmCrypt.CRYPT_AES256_CBC,
                        mode.equals("unsigned") ? null : ECryptoAlgorithmSign.DIGEST_SHA_256)
                .setCompress(mode.equals("compressed") ? ECompressionType.ZLIB : null, false)
                .setMDNOptions("signed-receipt-protocol=required, pkcs7-signature; signed-receipt-micalg=required, sha-256");
    }

    private static final class MicCheck implements IMICMatchingHandler {
        private boolean matches;

        @Override
        public void onMICMatch(IMessage message, String mic) {
            matches = true;
        }

        @Override
        public void onMICMismatch(IMessage message, String sent, String returned) {
            System.out.println("sent the MIC " + sent + ", but got " + returned);
        }
    }
}
