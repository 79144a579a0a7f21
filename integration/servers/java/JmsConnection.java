import jakarta.jms.Connection;
import jakarta.jms.Destination;
import jakarta.jms.JMSException;
import jakarta.jms.Message;
import jakarta.jms.MessageConsumer;
import jakarta.jms.Queue;
import jakarta.jms.Session;
import jakarta.jms.Topic;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.activemq.artemis.api.core.ActiveMQException;
import org.apache.activemq.artemis.api.core.SimpleString;
import org.apache.activemq.artemis.jms.client.ActiveMQSession;

/** A connection with one transacted session. Destinations are named QUEUE or topic://TOPIC. */
final class JmsConnection {
  private static final String TOPIC = "topic://";
  private static final long BROWSE_TIMEOUT_MILLIS = 60_000;

  private final Connection connection;
  private final Session session;
  private final Map<String, MessageConsumer> subscribers = new HashMap<>();
  // A temporary queue cannot be recreated from its name.
  private final Map<String, Destination> known = new HashMap<>();

  JmsConnection(Connection connection) throws JMSException {
    this.connection = connection;
    session = connection.createSession(true, Session.SESSION_TRANSACTED);
    connection.start();
  }

  /** Returns the IDs of the sent messages. */
  synchronized List<String> send(String name, List<JmsMessage> messages) throws JMSException {
    var ids = new ArrayList<String>();
    try (var producer = session.createProducer(destination(name))) {
      for (JmsMessage description : messages) {
        Message message = description.create(session);
        if (description.replyTo != null) {
          message.setJMSReplyTo(destination(description.replyTo));
        }
        producer.setDisableMessageID(description.withoutID);
        producer.send(message);
        ids.add(message.getJMSMessageID());
      }
      session.commit();
    }
    return ids;
  }

  /** Returns fewer messages than count if the time runs out. */
  synchronized List<JmsMessage> receive(String name, int count, long waitMillis)
      throws JMSException {
    if (subscribers.containsKey(name)) {
      return consume(subscribers.get(name), count, waitMillis);
    }
    try (var consumer = session.createConsumer(destination(name))) {
      return consume(consumer, count, waitMillis);
    }
  }

  synchronized List<JmsMessage> browse(String name) throws JMSException, ActiveMQException {
    var messages = new ArrayList<JmsMessage>();
    long deadline = System.currentTimeMillis() + BROWSE_TIMEOUT_MILLIS;
    long depth = knownDepth(name);
    try (var browser = session.createBrowser((Queue) destination(name))) {
      var all = browser.getEnumeration();
      // Artemis also reports the end of the queue whenever flow control pauses the browser.
      do {
        if (System.currentTimeMillis() > deadline) {
          throw new JMSException("browsed only " + messages.size() + " of " + depth + " messages");
        }
        while (all.hasMoreElements()) {
          messages.add(describe((Message) all.nextElement()));
        }
        depth = Math.min(depth, knownDepth(name)); // a consumer may have connected since
      } while (messages.size() < depth);
    }
    return messages;
  }

  /** Returns the number of messages in an Artemis queue without consumers, and otherwise 0. */
  private long knownDepth(String name) throws ActiveMQException {
    if (!(session instanceof ActiveMQSession artemis)) {
      return 0;
    }
    var queue = artemis.getCoreSession().queueQuery(SimpleString.of(name));
    return queue.getConsumerCount() == 0 ? queue.getMessageCount() : 0;
  }

  /** A subscription with a name is durable. */
  synchronized void subscribe(String name, String subscription) throws JMSException {
    var topic = (Topic) destination(name);
    if (subscription.isEmpty()) {
      subscribers.put(name, session.createConsumer(topic));
    } else {
      subscribers.put(name, session.createDurableSubscriber(topic, subscription));
    }
  }

  synchronized String temporaryQueue() throws JMSException {
    return remember(session.createTemporaryQueue());
  }

  void close() {
    try {
      connection.close();
    } catch (JMSException e) {
      // The test may have killed the broker.
      e.printStackTrace();
    }
  }

  private List<JmsMessage> consume(MessageConsumer consumer, int count, long waitMillis)
      throws JMSException {
    var messages = new ArrayList<JmsMessage>();
    long deadline = System.currentTimeMillis() + waitMillis;
    while (messages.size() < count) {
      // A timeout of zero would never expire.
      Message message = consumer.receive(Math.max(1, deadline - System.currentTimeMillis()));
      if (message == null) {
        break;
      }
      messages.add(describe(message));
    }
    session.commit();
    return messages;
  }

  private JmsMessage describe(Message message) throws JMSException {
    var description = JmsMessage.of(message);
    if (message.getJMSReplyTo() != null) {
      description.replyTo = remember(message.getJMSReplyTo());
    }
    return description;
  }

  private String remember(Destination destination) throws JMSException {
    String name = destination instanceof Queue queue
        ? queue.getQueueName()
        : TOPIC + ((Topic) destination).getTopicName();
    known.putIfAbsent(name, destination);
    return name;
  }

  private Destination destination(String name) throws JMSException {
    if (known.containsKey(name)) {
      return known.get(name);
    }
    if (name.startsWith(TOPIC)) {
      return session.createTopic(name.substring(TOPIC.length()));
    }
    return session.createQueue(name);
  }
}
