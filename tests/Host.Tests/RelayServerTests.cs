using System;
using System.IO;
using System.Linq;
using System.Net.Sockets;
using System.Text;

using Hexad.Processes;

using Xunit;

namespace Hexad.Host.Tests;

/// <summary>The <c>primary-port</c> of real processes, of which the last has an I/O thread.</summary>
public sealed class RelayServerTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-relay-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void A_client_that_ends_its_input_gets_the_same_replies_from_every_node()
    {
        using ServerProcess primary = Start(threads: 1), plain = Start(threads: 1), threaded = Start(threads: 2);
        ServerProcess[] nodes = [primary, plain, threaded];
        foreach (ServerProcess node in nodes) node.AwaitAnswer();
        Outcome created = Shell.Run(SourceTree.Hexad,
            ["cli", "--cluster", "create", .. nodes.Select(static n => n.Address), "--cluster-yes"]);
        Assert.True(created.Code == 0, created.ToString());
        const int Length = 8_000_000;
        Assert.Equal($":{Length}\r\n", Replies(primary, $"SETRANGE long {Length - 1} x\r\n"));
        foreach (ServerProcess node in nodes)
        {
            Assert.Equal("+PONG\r\n", Replies(node, "PING\r\n"));
            Assert.Equal(2 * ($"${Length}\r\n".Length + Length + 2), Replies(node, "GET long\r\nGET long\r\n", isEstablished: true).Length);
            // A client that waits for others has given up.
            Assert.Equal("", Replies(node, "BLPOP jobs 0\r\n", isEstablished: true));
        }
    }

    private static string Replies(ServerProcess node, string requests, bool isEstablished = false)
    {
        using Socket client = ScriptedNode.Client("127.0.0.1", node.Port + 1);
        using var reader = new StreamReader(new NetworkStream(client), Encoding.Latin1);
        if (isEstablished)
        {
            client.Send("PING\r\n"u8);
            Assert.Equal("+PONG\r\n"u8, ScriptedNode.Read(client, 7));
        }

        client.Send(Encoding.ASCII.GetBytes(requests));
        client.Shutdown(SocketShutdown.Send);
        return reader.ReadToEnd();
    }

    private ServerProcess Start(int threads)
    {
        int port = FreePorts.Take(2);
        ServerProcess server = ServerProcess.At([SourceTree.Hexad, "server"], Path.Combine(_folder, $"{port}"), "127.0.0.1", port,
            ["--cluster-enabled", "yes", "--cluster-single-shard", "yes", "--primary-port", $"{port + 1}", "--io-threads", $"{threads}"]);
        server.Start();
        return server;
    }
}
