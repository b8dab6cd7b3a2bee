using System;
using System.Collections.Generic;
using System.IO;
using System.Net.Sockets;
using System.Text;
using System.Threading;
using System.Threading.Tasks;
using Hexad.Wire.Resp;

namespace Hexad.Hosting.Aspire;

/// <summary>Makes the shards of a cluster durable when its nodes have started, as a client of theirs.</summary>
internal sealed class DurableStart(IReadOnlyList<HexadResource> nodes, int shards, HexadOptions options)
{
    private const int RetryMs = 100;

    /// <summary>Why the promise does not hold yet; null when it does.</summary>
    public string? Obstacle { get; private set; } = "Its nodes are starting";

    /// <summary>Asks all nodes until each shard's primary agrees. After a restart with data, any node may be one.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        string? password = options.Password is null ? null : await options.Password.GetValueAsync(cancellation).ConfigureAwait(false);
        while (true)
        {
            var refusals = new List<string>();
            foreach (HexadResource node in nodes)
                if (await AskAsync(node, password, cancellation).ConfigureAwait(false) is not "+OK" and var reply)
                    refusals.Add($"{node.Name}: {reply.TrimStart('-')}");
            Obstacle = nodes.Count - refusals.Count >= shards ? null : string.Join("; ", refusals);
            if (Obstacle is null) return;
            await Task.Delay(RetryMs, cancellation).ConfigureAwait(false);
        }
    }

    private static async Task<string> AskAsync(HexadResource node, string? password, CancellationToken cancellation)
    {
        string[][] commands = [.. string.IsNullOrEmpty(password) ? (string[][])[] : [["AUTH", password]], ["CLUSTER", "DURABILITY", "ON"]];
        try
        {
            using var client = new TcpClient();
            await client.ConnectAsync(HexadOptions.Host, node.Port, cancellation).ConfigureAwait(false);
            using var replies = new StreamReader(client.GetStream());
            string reply = "+OK";
            for (int i = 0; i < commands.Length && reply == "+OK"; i++)
            {
                await client.GetStream().WriteAsync(Encode(commands[i]), cancellation).ConfigureAwait(false);
                reply = await replies.ReadLineAsync(cancellation).ConfigureAwait(false) ?? "It has closed the connection";
            }

            return reply;
        }
        catch (Exception fault) when (fault is SocketException or IOException)
        {
            return fault.Message;
        }
    }

    private static ReadOnlyMemory<byte> Encode(string[] command)
    {
        var encoder = new CommandEncoder();
        encoder.Begin(command.Length);
        foreach (string argument in command) encoder.Add(Encoding.UTF8.GetBytes(argument));
        return encoder.Memory;
    }
}
