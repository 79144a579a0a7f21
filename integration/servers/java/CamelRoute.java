import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.zaxxer.hikari.HikariDataSource;
import java.util.ArrayList;
import java.util.List;
import net.thisptr.jackson.jq.BuiltinFunctionLoader;
import net.thisptr.jackson.jq.JsonQuery;
import net.thisptr.jackson.jq.Scope;
import net.thisptr.jackson.jq.Versions;
import org.apache.camel.Processor;
import org.apache.camel.builder.RouteBuilder;
import org.apache.camel.dataformat.csv.CsvDataFormat;
import org.apache.camel.main.Main;
import org.apache.camel.model.ProcessorDefinition;

/** Runs the route that the environment describes; see start-camel. */
final class CamelRoute extends RouteBuilder {
    public static void main(String[] args) throws Exception {
        Main main = new Main();
        String postgres = System.getenv("POSTGRES");
        if (postgres != null) {
            HikariDataSource pool = new HikariDataSource();
            pool.setJdbcUrl("jdbc:postgresql://" + postgres + "/postgres");
            pool.setUsername(System.getenv("LOGIN"));
            pool.setPassword(System.getenv("PASSWORD"));
            main.bind("pool", pool);
        }
        main.configure().addRoutesBuilder(new CamelRoute());
        main.run();
    }

    @Override
    public void configure() throws Exception {
        ProcessorDefinition<?> route = from(System.getenv("FROM"));
        String threads = System.getenv("THREADS");
        if (threads != null) {
            route = route.threads(Integer.parseInt(threads));
        }
        if (System.getenv("CSV") != null) {
            CsvDataFormat csv = new CsvDataFormat();
            csv.setLazyLoad(true);
            csv.setUseMaps(true);
            route = route.unmarshal(csv).split(body()).streaming().parallelProcessing().marshal().json();
        }
        String program = System.getenv("JQ");
        if (program != null) {
            route = route.process(mapping(program));
        }
        String other = System.getenv("OTHER");
        if (other != null) {
            route = route.choice().when(header("kafka.KEY").regex(".*[02468]")).to(other).otherwise();
        }
        route.to(System.getenv("TO"));
    }

    /** Runs a program on the engine of camel-jq. */
    private static Processor mapping(String program) throws Exception {
        ObjectMapper json = new ObjectMapper();
        Scope scope = Scope.newEmptyScope();
        BuiltinFunctionLoader.getInstance().loadFunctions(Versions.JQ_1_6, scope);
        JsonQuery query = JsonQuery.compile(program, Versions.JQ_1_6);
        return exchange -> {
            List<JsonNode> results = new ArrayList<>();
            query.apply(scope, json.readTree(exchange.getIn().getBody(byte[].class)), results::add);
            exchange.getIn().setBody(json.writeValueAsString(results.get(0)));
        };
    }
}
