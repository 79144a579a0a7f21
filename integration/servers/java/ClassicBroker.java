import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.activemq.broker.BrokerService;

/**
 * Runs ActiveMQ Classic. Arguments: its data directory, a file to create when it is ready, and the
 * URLs of its connectors.
 */
final class ClassicBroker {
  public static void main(String[] args) throws Exception {
    var broker = new BrokerService();
    broker.setUseJmx(false);
    broker.setDataDirectory(args[0]);
    for (int i = 2; i < args.length; i++) {
      broker.addConnector(args[i]);
    }
    broker.start();
    Files.createFile(Path.of(args[1]));
    broker.waitUntilStopped();
  }
}
