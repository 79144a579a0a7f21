import java.util.List;
import org.apache.ftpserver.ConnectionConfigFactory;
import org.apache.ftpserver.FtpServerFactory;
import org.apache.ftpserver.listener.ListenerFactory;
import org.apache.ftpserver.usermanager.impl.BaseUser;
import org.apache.ftpserver.usermanager.impl.WritePermission;

/** Runs Apache FtpServer. Arguments: host, port, user, password and the user's directory. */
final class MinaFtpServer {
  public static void main(String[] args) throws Exception {
    var factory = new FtpServerFactory();

    var control = new ListenerFactory();
    control.setServerAddress(args[0]);
    control.setPort(Integer.parseInt(args[1]));
    factory.addListener("default", control.createListener());

    var limits = new ConnectionConfigFactory();
    limits.setMaxLogins(100);
    factory.setConnectionConfig(limits.createConnectionConfig());

    var account = new BaseUser();
    account.setName(args[2]);
    account.setPassword(args[3]);
    account.setHomeDirectory(args[4]);
    account.setAuthorities(List.of(new WritePermission()));
    factory.getUserManager().save(account);

    factory.createServer().start();
  }
}
