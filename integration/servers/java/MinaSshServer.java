import java.nio.file.Path;
import java.util.List;
import org.apache.sshd.common.file.virtualfs.VirtualFileSystemFactory;
import org.apache.sshd.common.keyprovider.FileKeyPairProvider;
import org.apache.sshd.server.SshServer;
import org.apache.sshd.sftp.server.SftpSubsystemFactory;

/** Runs MINA SSHD. Arguments: host, port, user, password, the user's directory and the host key. */
final class MinaSshServer {
  public static void main(String[] args) throws Exception {
    var server = SshServer.setUpDefaultServer();
    server.setHost(args[0]);
    server.setPort(Integer.parseInt(args[1]));
    server.setPasswordAuthenticator(
        (user, password, session) -> user.equals(args[2]) && password.equals(args[3]));
    server.setFileSystemFactory(new VirtualFileSystemFactory(Path.of(args[4])));
    server.setKeyPairProvider(new FileKeyPairProvider(Path.of(args[5])));
    server.setSubsystemFactories(List.of(new SftpSubsystemFactory()));
    server.start();
    Thread.currentThread().join(); // the server has only daemon threads
  }
}
