import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.LocalDate;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.avro.Conversions;
import org.apache.avro.Schema;
import org.apache.avro.data.TimeConversions;
import org.apache.avro.generic.GenericData;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.generic.GenericRecord;
import org.apache.avro.io.BinaryDecoder;
import org.apache.avro.io.DecoderFactory;
import org.apache.avro.io.Encoder;
import org.apache.avro.io.EncoderFactory;

/** Writes and reads a payment with Avro's own library. */
final class AvroPeer {
  /** The record is in base64. */
  record Call(String schema, String record) {}

  private final GenericData model = new GenericData();

  AvroPeer() {
    model.addLogicalTypeConversion(new Conversions.DecimalConversion());
    model.addLogicalTypeConversion(new Conversions.UUIDConversion());
    model.addLogicalTypeConversion(new TimeConversions.DateConversion());
    model.addLogicalTypeConversion(new TimeConversions.TimestampMicrosConversion());
  }

  public static void main(String[] args) throws IOException {
    var peer = new AvroPeer();
    var commands = new Commands();
    commands.query("write", Call.class, peer::write);
    commands.query("describe", Call.class, peer::describe);
    commands.serve(Integer.parseInt(args[0]));
  }

  private String write(Call call) throws IOException {
    Schema schema = new Schema.Parser().parse(call.schema());
    var canceled = new GenericData.Record(schema.getField("event").schema().getTypes().get(2));
    canceled.put("by", "Müller");
    var payment = new GenericData.Record(schema);
    payment.put("id", Long.MAX_VALUE);
    payment.put("amount", new BigDecimal("-12345678901234567890.10"));
    payment.put("at", Instant.parse("1969-12-31T23:59:59.999999Z"));
    payment.put("due", LocalDate.of(2027, 1, 5));
    payment.put("trace", UUID.fromString("123e4567-e89b-12d3-a456-426614174000"));
    payment.put("raw", ByteBuffer.wrap(new byte[] {0, '\n', -1}));
    payment.put("rates", Map.of("EUR", List.of(0.1f, Float.POSITIVE_INFINITY)));
    payment.put("event", canceled);

    var bytes = new ByteArrayOutputStream();
    // This encoder states the sizes of blocks, which no other client in the tests does.
    Encoder encoder = EncoderFactory.get().blockingBinaryEncoder(bytes, null);
    new GenericDatumWriter<GenericRecord>(schema, model).write(payment, encoder);
    encoder.flush();
    return Base64.getEncoder().encodeToString(bytes.toByteArray());
  }

  private String describe(Call call) throws IOException {
    Schema schema = new Schema.Parser().parse(call.schema());
    BinaryDecoder decoder = DecoderFactory.get().binaryDecoder(Base64.getDecoder().decode(call.record()), null);
    GenericRecord payment = new GenericDatumReader<GenericRecord>(schema, schema, model).read(null, decoder);
    if (!decoder.isEnd()) {
      throw new IOException("the record has trailing bytes");
    }
    return ((GenericRecord) payment.get("event")).getSchema().getName() + " " + model.toString(payment);
  }
}
