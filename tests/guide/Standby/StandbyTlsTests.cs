using System.IO;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>A standby that reaches its source with TLS and a password, on real processes.</summary>
[Trait("length", "long")]
public sealed class StandbyTlsTests : TransferScene
{
    [Fact]
    public void A_standby_checks_the_host_name_follows_and_takes_a_new_password_from_its_file()
    {
        using var certificates = new Certificates();
        (string certificate, string key) = certificates.Issue("node", host: "localhost");
        string[] tls = ["--tls-cert-file", certificate, "--tls-key-file", key, "--tls-ca-cert-file", certificates.Authority];
        (string port, string file) = ($"{FreePorts.Take(1)}", Path.Combine(Folder, "password"));
        ServerProcess source = StartShard([.. tls, "--proto-max-bulk-len", "16mb"]);
        ServerProcess standby = StartShard([.. tls, "--standby-tls", "yes", "--standby-user", "far", "--standby-password-file", file]);
        Order(source, "CONFIG", "SET", "tls-port", port);
        Order(source, "CLUSTER", "CHANGES", "ON", "1", "3600000", "1000000000");
        Order(source, "ACL", "SETUSER", "far", "on", ">first-secret", "%R~*", "+xchanges");
        Order(source, "SET", "copied", "1");
        File.WriteAllText(file, "first-secret\r\n", new UTF8Encoding(encoderShouldEmitUTF8Identifier: true));

        Assert.Contains("certificate needs the name 127.0.0.1", Ask(standby, "CLUSTER", "STANDBY", "FOLLOW", "127.0.0.1", port));
        Assert.Contains("mismatch", standby.Log);
        Order(standby, "CLUSTER", "STANDBY", "FOLLOW", "localhost", port);
        Patience.Until(() => standby.Ask("GET", "copied") == "1", "the copy has arrived", explanation: () => standby.Log);

        Order(source, "ACL", "SETUSER", "far", "resetpass", ">second-secret");
        // One connection pulls the changes. Two more report and ask for the users, and may not have opened yet.
        Assert.Matches("^[123]$", Ask(source, "CLIENT", "KILL", "USER", "far"));
        Assert.Equal("OK", Ask(source, "SET", "pulled", new string('v', 9_000_000)));
        Patience.Until(() => standby.Ask("INFO", "standby").Contains("refuses the login"), "the standby says why it has stopped");
        File.WriteAllText(file, "second-secret\n");
        Patience.Until(() => standby.Ask("STRLEN", "pulled") == "9000000", "the change has arrived", explanation: () => standby.Log);
        Assert.DoesNotContain(
            ((ServerProcess[])[source, standby]).SelectMany(static node => (string[])[node.Log, Ask(node, "INFO", "everything")]),
            static text => text.Contains("-secret"));
    }

    // It waits for as long as the reply takes.
    private static string Ask(ServerProcess node, params string[] command)
    {
        using var connection = Connection.Open(node.Endpoint);
        return connection.Call(command).Text;
    }

    private static void Order(ServerProcess node, params string[] command) =>
        Patience.Until(() => Ask(node, command) == "OK", $"{node.Address} accepts {command[0]} {command[1]}", explanation: () => node.Log);

    // A primary with all slots, and two more voters.
    private ServerProcess StartShard(string[] options)
    {
        ServerProcess[] nodes = [.. Enumerable.Range(0, 3).Select(_ =>
            Start([SourceTree.Hexad, "server"], ["--cluster-enabled", "yes", "--appendonly", "yes", .. options]))];
        foreach (ServerProcess other in nodes[1..]) Order(other, "CLUSTER", "MEET", "127.0.0.1", $"{nodes[0].Port}");
        Order(nodes[0], "CLUSTER", "ADDSLOTSRANGE", "0", "16383");
        Order(nodes[0], "CLUSTER", "DURABILITY", "ON");
        return nodes[0];
    }
}
