using System.IO;
using Hexad.Client;
using Xunit;

namespace Hexad.Tools.Tests;

public sealed class NodeClientTests
{
    private const string Ok = "+OK\r\n";

    [Theory]
    [InlineData(null, false, FailureCode.ReplyLost)]
    [InlineData(null, true, null)]
    [InlineData("-TRYAGAIN no quorum\r\n", false, FailureCode.Unavailable)]
    [InlineData("-TRYAGAIN no quorum\r\n", true, null)]
    [InlineData("-LOADING wait\r\n", false, null)]
    [InlineData("-NOPERM no\r\n", true, FailureCode.Denied)]
    [InlineData("-ERR syntax\r\n", true, FailureCode.Rejected)]
    public void A_command_goes_to_the_next_node_only_if_that_is_safe_and_can_help(string? reply, bool isIdempotent, FailureCode? expected)
    {
        using ScriptedServer first = new(_ => reply), second = new(static _ => Ok);
        using NodeClient client = ClientOf(Credentials.None, At(first), At(second));
        Assert.Equal(expected, client.CallWithRetry(Patient(isIdempotent), "INCR", "k").Error?.Code);
        Assert.Equal((1, expected is null ? 1 : 0), (first.Asked.Count, second.Asked.Count));
    }

    [Fact]
    public void It_follows_a_redirection_and_stays_with_the_primary()
    {
        using ScriptedServer primary = new(static _ => Ok), replica = new(_ => $"-MOVED 1 {At(primary)}\r\n");
        using NodeClient client = ClientOf(Credentials.None, At(replica));
        Assert.True(client.CallWithRetry(Patient(isIdempotent: false), "INCR", "a").IsOk);
        Assert.True(client.Call("INCR", "b").IsOk);
        Assert.Equal(["INCR a", "INCR b"], primary.Asked);
    }

    [Fact]
    public void After_the_deadline_it_returns_the_last_error()
    {
        using var server = new ScriptedServer(static _ => "-WRONGPASS no\r\n");
        using NodeClient client = ClientOf(new Credentials(null, "old"), At(server));
        CallError? error = client.CallWithRetry(new RetryPolicy(DeadlineMs: 0, IsIdempotent: true), "PING").Error;
        Assert.Equal(new CallError(FailureCode.LoginRefused, At(server), "WRONGPASS no"), error);
        Assert.Equal(["AUTH old"], server.Asked);
    }

    [Fact]
    public void Each_connection_has_the_present_password_of_the_machine_or_else_its_last()
    {
        var machine = new MachineDirectory(Directory.CreateTempSubdirectory().FullName);
        Directory.CreateDirectory(machine.SecretsFolder);
        machine.WriteSecret(MachineSecrets.NodePassword, "old");
        using var server = new ScriptedServer(static _ => Ok);
        using NodeClient client = ClientOf(machine.Login with { Tls = null }, At(server));
        Reconnect();
        machine.WriteSecret(MachineSecrets.NodePassword, "new");
        Reconnect();
        Directory.Delete(machine.Root, recursive: true);
        Reconnect();
        Assert.Equal(["AUTH hexad old", "AUTH hexad new", "AUTH hexad new"], server.Asked);

        void Reconnect()
        {
            client.Disconnect();
            Assert.True(client.Connect().IsOk);
        }
    }

    private static Endpoint At(ScriptedServer server) => new("127.0.0.1", server.Port);

    private static RetryPolicy Patient(bool isIdempotent) => new(Ambient.NowMs + 60_000, isIdempotent);

    private static NodeClient ClientOf(Credentials login, params Endpoint[] nodes) => new(nodes, login, new CallTimeouts(60_000));
}
