import com.zaxxer.hikari.HikariDataSource;
import org.apache.camel.builder.RouteBuilder;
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
    public void configure() {
        ProcessorDefinition<?> route = from(System.getenv("FROM"));
        String threads = System.getenv("THREADS");
        if (threads != null) {
            route = route.threads(Integer.parseInt(threads));
        }
        route.to(System.getenv("TO"));
    }
}
