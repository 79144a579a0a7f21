import com.google.gson.annotations.SerializedName;
import jakarta.jms.BytesMessage;
import jakarta.jms.JMSException;
import jakarta.jms.MapMessage;
import jakarta.jms.Message;
import jakarta.jms.MessageEOFException;
import jakarta.jms.ObjectMessage;
import jakarta.jms.Session;
import jakarta.jms.StreamMessage;
import jakarta.jms.TextMessage;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The JSON form of a message. JMSMessage in jmsmessage.go explains the fields. */
final class JmsMessage {
  /** A value with the name of its Java class, which plain JSON would lose. */
  record Value(String type, String text) {
    static Value of(Object value) {
      if (value == null) {
        return new Value("null", "");
      }
      if (value instanceof byte[] data) {
        return new Value("byte[]", Base64.getEncoder().encodeToString(data));
      }
      return new Value(value.getClass().getSimpleName(), value.toString());
    }

    Object parse() {
      return switch (type) {
        case "null" -> null;
        case "String" -> text;
        case "Character" -> text.charAt(0);
        case "Boolean" -> Boolean.valueOf(text);
        case "Byte" -> Byte.valueOf(text);
        case "Short" -> Short.valueOf(text);
        case "Integer" -> Integer.valueOf(text);
        case "Long" -> Long.valueOf(text);
        case "Float" -> Float.valueOf(text);
        case "Double" -> Double.valueOf(text);
        case "byte[]" -> Base64.getDecoder().decode(text);
        default -> throw new IllegalArgumentException("JMS has no type " + type);
      };
    }
  }

  String kind = "text";
  String text;
  String bytes = "";
  Map<String, Value> map = new TreeMap<>();
  List<Value> stream = new ArrayList<>();
  Map<String, Value> properties = new TreeMap<>();
  @SerializedName("ID") String id;
  boolean withoutID;
  String correlationID;
  String type;
  String replyTo;
  int priority;
  long expiration;

  static JmsMessage of(Message message) throws JMSException {
    var m = new JmsMessage();
    m.readBody(message);
    m.id = message.getJMSMessageID();
    m.correlationID = message.getJMSCorrelationID();
    m.type = message.getJMSType();
    m.priority = message.getJMSPriority();
    m.expiration = message.getJMSExpiration();
    for (var names = message.getPropertyNames(); names.hasMoreElements(); ) {
      var name = (String) names.nextElement();
      m.properties.put(name, Value.of(message.getObjectProperty(name)));
    }
    return m;
  }

  Message create(Session session) throws JMSException {
    Message message = createBody(session);
    message.setJMSCorrelationID(correlationID);
    message.setJMSType(type);
    for (var property : properties.entrySet()) {
      message.setObjectProperty(property.getKey(), property.getValue().parse());
    }
    return message;
  }

  private Message createBody(Session session) throws JMSException {
    return switch (kind) {
      case "empty" -> session.createMessage();
      case "text" -> session.createTextMessage(text);
      case "object" -> session.createObjectMessage(text);
      case "bytes" -> {
        var message = session.createBytesMessage();
        message.writeBytes(Base64.getDecoder().decode(bytes));
        yield message;
      }
      case "map" -> {
        var message = session.createMapMessage();
        for (var entry : map.entrySet()) {
          message.setObject(entry.getKey(), entry.getValue().parse());
        }
        yield message;
      }
      case "stream" -> {
        var message = session.createStreamMessage();
        for (Value value : stream) {
          message.writeObject(value.parse());
        }
        yield message;
      }
      default -> throw new IllegalArgumentException("unknown kind " + kind);
    };
  }

  private void readBody(Message message) throws JMSException {
    if (message instanceof TextMessage m) {
      kind = "text";
      text = m.getText();
    } else if (message instanceof ObjectMessage m) {
      kind = "object";
      text = String.valueOf(m.getObject());
    } else if (message instanceof BytesMessage m) {
      kind = "bytes";
      var data = new byte[(int) m.getBodyLength()];
      m.readBytes(data);
      bytes = Base64.getEncoder().encodeToString(data);
    } else if (message instanceof MapMessage m) {
      kind = "map";
      for (var names = m.getMapNames(); names.hasMoreElements(); ) {
        var name = (String) names.nextElement();
        map.put(name, Value.of(m.getObject(name)));
      }
    } else if (message instanceof StreamMessage m) {
      kind = "stream";
      readStream(m);
    } else {
      kind = "empty";
    }
  }

  private void readStream(StreamMessage message) throws JMSException {
    try {
      while (true) {
        stream.add(Value.of(message.readObject()));
      }
    } catch (MessageEOFException end) {
      // JMS has no other way to report the end.
    }
  }
}
