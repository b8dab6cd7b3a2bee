using System;
using System.IO;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Threading;
using Hexad.Client;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>
/// RDB files that <c>--rdb</c> and <c>--cluster backup</c> save, from a scripted server that closes the connection afterwards.
/// </summary>
public sealed class SavedDumpTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-dump-").FullName;

    private string Dump => Path.Combine(_folder, "dump.rdb");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("NOMASTERLINK", 60, true)]
    [InlineData("NOMASTERLINK", 0, false)]
    [InlineData("NOPERM", 60, false)]
    public void Only_a_replica_without_a_link_is_asked_again_and_only_with_patience(string refusal, int seconds, bool isSaved)
    {
        int asked = 0;
        using var server = new ScriptedServer(_ => ++asked < 3 ? $"-{refusal} not now\r\n" : "$5\r\nREDIS");
        using Connection connection = Connection.Open(new Endpoint("127.0.0.1", server.Port), new ConnectOptions());
        var console = new ToolConsole(Stream.Null, Stream.Null, Stream.Null);
        string file = Path.Combine(_folder, "kept.rdb");
        int code = new ReplicationStream(connection, console) { Patience = TimeSpan.FromSeconds(seconds) }.SaveDump(file);
        Assert.Equal(isSaved ? (0, 3, true) : (1, 1, false), (code, asked, File.Exists(file)));
    }

    [Fact]
    public void A_transfer_that_breaks_off_leaves_the_older_dump_as_it_was()
    {
        File.WriteAllText(Dump, "older");
        Assert.Equal(1, Save("$5\r\nnew"));
        Assert.Equal("older", File.ReadAllText(Dump));
    }

    [Fact]
    public void A_part_of_a_dump_never_has_its_name()
    {
        Assert.Equal(1, Save("$5\r\nnew"));
        Assert.False(File.Exists(Dump));
    }

    [Fact]
    public void A_whole_dump_replaces_the_older_one()
    {
        File.WriteAllText(Dump, "older");
        Assert.Equal(0, Save("$5\r\nnewer"));
        Assert.Equal("newer", File.ReadAllText(Dump));
        Assert.Equal([Dump], Directory.GetFiles(_folder));
    }

    private int Save(string reply)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var server = new Thread(() =>
        {
            using Socket client = listener.AcceptSocket();
            client.Receive(new byte[64]);
            client.Send(Encoding.ASCII.GetBytes(reply));
        });
        server.Start();
        using Connection connection = Connection.Open(new Endpoint("127.0.0.1", ((IPEndPoint)listener.LocalEndpoint).Port));
        int code = new ReplicationStream(connection, new ToolConsole(Stream.Null, Stream.Null, Stream.Null)).SaveDump(Dump);
        server.Join();
        return code;
    }
}
