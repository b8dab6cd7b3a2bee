using System;
using System.IO;
using System.Net.Sockets;
using System.Text;
using System.Threading.Tasks;

using Hexad.Processes;
using Xunit;

namespace Hexad.Host.Tests;

/// <summary>Values that span several reads, and replies that a socket takes in part.</summary>
public sealed class LargeValueTests
{
    [Fact]
    public async Task A_pipeline_of_large_values_comes_back_whole_and_in_order()
    {
        int port = FreePorts.Take(1);
        using var server = new ServerUnderTest(null, "server", "--port", $"{port}", "--bind", "127.0.0.1", "--save", "");
        server.Expect("Ready to accept connections");
        var random = new Random(5);
        using MemoryStream writes = new(), reads = new(), expected = new();
        const int Keys = 60;
        for (int key = 0; key < Keys; key++)
        {
            byte[] value = new byte[random.Next(key % 4 == 0 ? 5000 : 600_000)];
            random.NextBytes(value);
            byte[] bulk = [.. Encoding.ASCII.GetBytes($"${value.Length}\r\n"), .. value, .. "\r\n"u8];
            writes.Write([.. Encoding.ASCII.GetBytes($"*3\r\n$3\r\nSET\r\n$2\r\n{key:00}\r\n"), .. bulk]);
            if (key % 4 == 0 && key < Keys / 2) continue;
            reads.Write(Encoding.ASCII.GetBytes($"GET {key:00}\r\n"));
            expected.Write(bulk);
        }

        using var client = new TcpClient("127.0.0.1", port);
        NetworkStream stream = client.GetStream();
        await stream.WriteAsync(writes.ToArray(), TestContext.Current.CancellationToken);
        await stream.ReadExactlyAsync(new byte[Keys * "+OK\r\n".Length], TestContext.Current.CancellationToken);
        await stream.WriteAsync(reads.ToArray(), TestContext.Current.CancellationToken);
        client.Client.Shutdown(SocketShutdown.Send);
        using var received = new MemoryStream();
        await stream.CopyToAsync(received, TestContext.Current.CancellationToken);
        Assert.True(expected.ToArray().AsSpan().SequenceEqual(received.ToArray()));
    }
}
