import jakarta.jms.ConnectionFactory;
import jakarta.jms.Message;
import java.io.StringReader;
import java.time.Duration;
import java.util.Map;
import javax.xml.parsers.DocumentBuilderFactory;
import org.apache.activemq.artemis.jms.client.ActiveMQConnectionFactory;
import org.apache.camel.builder.RouteBuilder;
import org.apache.camel.component.jms.JmsComponent;
import org.apache.camel.impl.DefaultCamelContext;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.springframework.amqp.core.Address;
import org.springframework.amqp.core.BindingBuilder;
import org.springframework.amqp.core.DirectExchange;
import org.springframework.amqp.core.Queue;
import org.springframework.amqp.rabbit.connection.CachingConnectionFactory;
import org.springframework.amqp.rabbit.core.RabbitAdmin;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;
import org.springframework.jms.core.JmsTemplate;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.KafkaMessageListenerContainer;
import org.springframework.kafka.requestreply.ReplyingKafkaTemplate;
import org.springframework.kafka.support.TopicPartitionOffset;
import org.xml.sax.InputSource;

/** Applications with their frameworks' default settings, except for timeouts; see spring.go. */
final class Applications {
  record Call(String broker, String from, String to, String replyTo, int partition, String key, String body) {}

  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  public static void main(String[] args) throws Exception {
    Commands commands = new Commands();
    commands.query("kafka-request", Call.class, Applications::requestOnKafka);
    commands.query("rabbit-request", Call.class, Applications::requestOnRabbit);
    commands.action("rabbit-declare", Call.class, call -> new RabbitAdmin(rabbit(call)).declareQueue(new Queue(call.to())));
    commands.query("jms-request", Call.class, Applications::requestOnArtemis);
    commands.action("jms-copy", Call.class, Applications::copy);
    commands.query("jms-parse", Call.class, Applications::parse);
    commands.action("camel-split", Call.class, Applications::split);
    commands.serve(Integer.parseInt(args[0]));
  }

  private static String requestOnKafka(Call call) throws Exception {
    Map<String, Object> settings = Map.of("bootstrap.servers", call.broker(), "group.id", "requester");
    var producers = new DefaultKafkaProducerFactory<>(settings, new StringSerializer(), new StringSerializer());
    var consumers = new DefaultKafkaConsumerFactory<>(settings, new StringDeserializer(), new StringDeserializer());
    // From offset 0, because the reply can arrive before the consumer has found the end.
    var partition = new ContainerProperties(new TopicPartitionOffset(call.replyTo(), call.partition(), 0L));
    var template = new ReplyingKafkaTemplate<>(producers, new KafkaMessageListenerContainer<>(consumers, partition));
    template.start();
    try {
      return template.sendAndReceive(new ProducerRecord<>(call.to(), call.key(), call.body()), TIMEOUT).get().value();
    } finally {
      template.stop();
    }
  }

  private static CachingConnectionFactory rabbit(Call call) {
    var connections = new CachingConnectionFactory("127.0.0.1");
    connections.setAddresses(call.broker());
    connections.setUsername(System.getenv("LOGIN"));
    connections.setPassword(System.getenv("PASSWORD"));
    return connections;
  }

  private static Object requestOnRabbit(Call call) {
    var connections = rabbit(call);
    var template = new RabbitTemplate(connections);
    template.setReplyTimeout(TIMEOUT.toMillis());
    if (!call.replyTo().isEmpty()) {
      var address = new Address(call.replyTo());
      var exchange = new DirectExchange(address.getExchangeName());
      var admin = new RabbitAdmin(connections);
      Queue queue = admin.declareQueue();
      admin.declareExchange(exchange);
      admin.declareBinding(BindingBuilder.bind(queue).to(exchange).with(address.getRoutingKey()));
      template.setReplyAddress(call.replyTo());
      var listener = new SimpleMessageListenerContainer(connections);
      listener.setQueues(queue);
      listener.setMessageListener(template);
      listener.start();
    }
    return template.convertSendAndReceive(call.to(), call.body());
  }

  private static ConnectionFactory artemis(Call call) {
    return new ActiveMQConnectionFactory("tcp://" + call.broker());
  }

  private static JmsTemplate jms(Call call) {
    var template = new JmsTemplate(artemis(call));
    template.setReceiveTimeout(TIMEOUT.toMillis());
    return template;
  }

  private static String requestOnArtemis(Call call) throws Exception {
    return jms(call).sendAndReceive(call.to(), session -> session.createTextMessage(call.body())).getBody(String.class);
  }

  private static void copy(Call call) {
    JmsTemplate template = jms(call);
    Message original = template.receive(call.from());
    template.send(call.to(), session -> {
      Message copy = session.createTextMessage(original.getBody(String.class));
      for (var names = original.getPropertyNames(); names.hasMoreElements();) {
        String name = (String) names.nextElement();
        if (!name.startsWith("JMS")) {
          copy.setObjectProperty(name, original.getObjectProperty(name));
        }
      }
      return copy;
    });
  }

  private static String parse(Call call) throws Exception {
    var text = new InputSource(new StringReader((String) jms(call).receiveAndConvert(call.from())));
    return DocumentBuilderFactory.newInstance().newDocumentBuilder().parse(text).getDocumentElement().getTextContent();
  }

  private static void split(Call call) throws Exception {
    var camel = new DefaultCamelContext();
    camel.addComponent("jms", JmsComponent.jmsComponent(artemis(call)));
    RouteBuilder.addRoutes(camel, routes ->
        routes.from("jms:" + call.from()).split(routes.body().tokenize("\n")).to("jms:" + call.to()));
    camel.start();
  }
}
