import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.FieldNamingPolicy;
import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.Executors;

/** Serves a client's commands on loopback: POST /NAME, with JSON in both directions. */
final class Commands {
  interface Query<T> {
    Object run(T request) throws Exception;
  }

  interface Action<T> {
    void run(T request) throws Exception;
  }

  // Capitalized names match the fields of the Go types.
  private final Gson json =
      new GsonBuilder().setFieldNamingPolicy(FieldNamingPolicy.UPPER_CAMEL_CASE).create();
  private final HttpServer server;

  Commands() throws IOException {
    server = HttpServer.create();
  }

  <T> void query(String name, Class<T> type, Query<T> query) {
    server.createContext("/" + name, exchange -> {
      try {
        T request = json.fromJson(new InputStreamReader(exchange.getRequestBody(), UTF_8), type);
        respond(exchange, 200, json.toJson(query.run(request)));
      } catch (Exception | LinkageError e) {
        e.printStackTrace();
        respond(exchange, 500, e.toString());
      }
    });
  }

  <T> void action(String name, Class<T> type, Action<T> action) {
    query(name, type, request -> {
      action.run(request);
      return null;
    });
  }

  void serve(int port) throws IOException {
    server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0);
    server.setExecutor(Executors.newCachedThreadPool());
    server.start();
  }

  private static void respond(HttpExchange exchange, int status, String text) throws IOException {
    try (exchange) {
      byte[] body = text.getBytes(UTF_8);
      exchange.sendResponseHeaders(status, body.length);
      exchange.getResponseBody().write(body);
    }
  }
}
