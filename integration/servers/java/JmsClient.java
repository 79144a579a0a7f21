import jakarta.jms.ConnectionFactory;
import jakarta.jms.JMSException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.activemq.artemis.jms.client.ActiveMQJMSConnectionFactory;
import org.apache.qpid.jms.JmsConnectionFactory;

/** A JMS application that jms.go controls. Its argument is the port for commands. */
final class JmsClient {
  record Login(String provider, String address, String user, String password, String client) {}

  record Call(
      String connection,
      String destination,
      String subscription,
      List<JmsMessage> messages,
      int count,
      long waitMillis) {}

  private static final Map<String, JmsConnection> connections = new ConcurrentHashMap<>();

  public static void main(String[] args) throws Exception {
    var commands = new Commands();
    commands.query("connect", Login.class, JmsClient::connect);
    commands.query("send", Call.class, c -> of(c).send(c.destination, c.messages));
    commands.query("receive", Call.class, c -> of(c).receive(c.destination, c.count, c.waitMillis));
    commands.query("browse", Call.class, c -> of(c).browse(c.destination));
    commands.query("temporary-queue", Call.class, c -> of(c).temporaryQueue());
    commands.action("subscribe", Call.class, c -> of(c).subscribe(c.destination, c.subscription));
    commands.action("close", Call.class, c -> of(c).close());
    commands.serve(Integer.parseInt(args[0]));
  }

  private static JmsConnection of(Call call) {
    return connections.get(call.connection);
  }

  private static String connect(Login login) throws JMSException {
    ConnectionFactory factory = switch (login.provider) {
      case "core" -> new ActiveMQJMSConnectionFactory("tcp://" + login.address);
      case "qpid" -> new JmsConnectionFactory("amqp://" + login.address);
      case "openwire" -> new org.apache.activemq.ActiveMQConnectionFactory("tcp://" + login.address);
      default -> throw new IllegalArgumentException("unknown provider " + login.provider);
    };
    var connection = factory.createConnection(login.user, login.password);
    String id = UUID.randomUUID().toString();
    connection.setClientID(login.client.isEmpty() ? id : login.client);
    connections.put(id, new JmsConnection(connection));
    return id;
  }
}
