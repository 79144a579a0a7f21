import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.UnknownMemberIdException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** A Kafka application that kafka.go controls. Arguments: the port for commands, and the brokers. */
final class KafkaClient {
  record Entry(String key, String value, Map<String, String> headers) {}

  /** Has the key and the values in base64. */
  record RawEntry(String key, String value, List<RawHeader> headers, int partition) {}

  record RawHeader(String name, String value) {}

  record Call(
      String topic, String group, int count, Map<String, String> settings, List<Entry> records,
      List<RawEntry> raw) {}

  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private final StringSerializer encoder = new StringSerializer();
  private final StringDeserializer decoder = new StringDeserializer();
  private final Map<String, Object> config;
  private final Admin admin;
  private final KafkaProducer<byte[], byte[]> producer;

  private KafkaClient(String brokers) {
    config = Map.of(
        "bootstrap.servers", brokers,
        "default.api.timeout.ms", (int) TIMEOUT.toMillis(),
        "isolation.level", "read_committed");
    admin = Admin.create(config);
    producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
  }

  public static void main(String[] args) throws Exception {
    var client = new KafkaClient(args[1]);
    var commands = new Commands();
    commands.action("create", Call.class, client::create);
    commands.action("send", Call.class, client::send);
    commands.action("send-raw", Call.class, client::sendRaw);
    commands.query("read", Call.class, call -> client.read(call, client::describe));
    commands.query("read-raw", Call.class, call -> client.read(call, KafkaClient::describeRaw));
    commands.query("in-sync", Call.class, client::isInSync);
    commands.query("leader", Call.class, client::leader);
    commands.query("committed", Call.class, client::committed);
    commands.query("rewind", Call.class, client::rewind);
    commands.serve(Integer.parseInt(args[0]));
  }

  private void create(Call call) throws Exception {
    var topic = new NewTopic(call.topic, Optional.of(call.count), Optional.empty());
    admin.createTopics(List.of(topic.configs(call.settings))).all().get();
    producer.partitionsFor(call.topic); // waits until a broker knows the topic
  }

  private void send(Call call) throws Exception {
    var results = new ArrayList<Future<?>>();
    for (Entry entry : call.records) {
      var record = new ProducerRecord<>(
          call.topic, encoder.serialize(call.topic, entry.key), encoder.serialize(call.topic, entry.value));
      if (entry.headers != null) {
        entry.headers.forEach((k, v) -> record.headers().add(k, encoder.serialize(call.topic, v)));
      }
      results.add(producer.send(record));
    }
    for (var result : results) {
      result.get();
    }
  }

  private void sendRaw(Call call) throws Exception {
    for (RawEntry entry : call.raw) {
      var record = new ProducerRecord<>(call.topic, fromBase64(entry.key), fromBase64(entry.value));
      if (entry.headers != null) {
        entry.headers.forEach(h -> record.headers().add(h.name, fromBase64(h.value)));
      }
      producer.send(record).get();
    }
  }

  private <T> List<T> read(Call call, Function<ConsumerRecord<byte[], byte[]>, T> describe)
      throws TimeoutException {
    var entries = new ArrayList<T>();
    var deadline = Instant.now().plus(TIMEOUT);
    try (var consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      var partitions = partitions(call.topic);
      consumer.assign(partitions);
      consumer.seekToBeginning(partitions);
      var ends = consumer.endOffsets(partitions);
      while (partitions.stream().anyMatch(p -> consumer.position(p) < ends.get(p))) {
        if (Instant.now().isAfter(deadline)) {
          throw new TimeoutException("did not reach the offsets " + ends);
        }
        consumer.poll(Duration.ofMillis(100)).forEach(record -> entries.add(describe.apply(record)));
      }
    }
    return entries;
  }

  private Entry describe(ConsumerRecord<byte[], byte[]> record) {
    var headers = new TreeMap<String, String>();
    for (var header : record.headers()) {
      headers.put(header.key(), decoder.deserialize(record.topic(), header.value()));
    }
    return new Entry(
        decoder.deserialize(record.topic(), record.key()), decoder.deserialize(record.topic(), record.value()), headers);
  }

  private static RawEntry describeRaw(ConsumerRecord<byte[], byte[]> record) {
    var headers = new ArrayList<RawHeader>();
    record.headers().forEach(h -> headers.add(new RawHeader(h.key(), toBase64(h.value()))));
    return new RawEntry(toBase64(record.key()), toBase64(record.value()), headers, record.partition());
  }

  private static String toBase64(byte[] raw) {
    return raw == null ? null : Base64.getEncoder().encodeToString(raw);
  }

  private static byte[] fromBase64(String text) {
    return text == null ? null : Base64.getDecoder().decode(text);
  }

  /** Reports whether count brokers are running, and every replica has caught up. */
  private boolean isInSync(Call call) throws Exception {
    try {
      var names = admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get();
      boolean caughtUp = admin.describeTopics(names).allTopicNames().get().values().stream()
          .flatMap(topic -> topic.partitions().stream())
          .allMatch(partition -> partition.isr().size() == partition.replicas().size());
      return caughtUp && admin.describeCluster().nodes().get().size() == call.count;
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RetriableException) {
        return false;
      }
      throw e;
    }
  }

  private int leader(Call call) throws Exception {
    var topics = admin.describeTopics(List.of(call.topic)).allTopicNames().get();
    return topics.get(call.topic).partitions().get(0).leader().id();
  }

  private long committed(Call call) throws Exception {
    var offsets = admin.listConsumerGroupOffsets(call.group).partitionsToOffsetAndMetadata().get();
    return offsets.values().stream().mapToLong(OffsetAndMetadata::offset).sum();
  }

  /** Returns false while the group has members. */
  private boolean rewind(Call call) throws Exception {
    var offsets = new HashMap<TopicPartition, OffsetAndMetadata>();
    partitions(call.topic).forEach(p -> offsets.put(p, new OffsetAndMetadata(0)));
    try {
      admin.alterConsumerGroupOffsets(call.group, offsets).all().get();
      return true;
    } catch (ExecutionException e) {
      if (e.getCause() instanceof UnknownMemberIdException) {
        return false;
      }
      throw e;
    }
  }

  private List<TopicPartition> partitions(String topic) {
    return producer.partitionsFor(topic).stream()
        .map(info -> new TopicPartition(topic, info.partition()))
        .toList();
  }
}
