import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.activemq.artemis.core.config.impl.SecurityConfiguration;
import org.apache.activemq.artemis.core.server.embedded.EmbeddedActiveMQ;
import org.apache.activemq.artemis.spi.core.security.ActiveMQJAASSecurityManager;
import org.apache.activemq.artemis.spi.core.security.jaas.InVMLoginModule;

/** Runs ActiveMQ Artemis. Arguments: its broker.xml, and a file to create when it is ready. */
final class ArtemisBroker {
  public static void main(String[] args) throws Exception {
    var accounts = new SecurityConfiguration();
    accounts.addUser(System.getenv("LOGIN"), System.getenv("PASSWORD"));
    accounts.addRole(System.getenv("LOGIN"), "users");

    var broker = new EmbeddedActiveMQ();
    broker.setConfigResourcePath(Path.of(args[0]).toUri().toString());
    broker.setSecurityManager(
        new ActiveMQJAASSecurityManager(InVMLoginModule.class.getName(), accounts));
    broker.start();
    Files.createFile(Path.of(args[1]));
    Thread.currentThread().join();
  }
}
