using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hardware = Hexad.Simulator.Virtual.Machine;

namespace Hexad.Life;

/// <summary>An application of simulated machines that knows the acknowledged value of each of its keys.</summary>
internal sealed class KnownKeys(Hardware machine)
{
    private const int PatienceMs = 30_000, SharedKeyCount = 40;

    private static readonly ConnectOptions Options =
        new() { Tls = new ClientTls(new() { VerifiesServer = false }, null), ConnectTimeoutMs = 2000, ReplyTimeoutMs = 10_000 };

    private readonly string _password = Encoding.UTF8.GetString(machine.Disk.Peek($"{Server.Root}/secrets/password")!).TrimEnd();
    private readonly Dictionary<string, string> _values = [];
    private int _writeCount;

    public static Endpoint PortOf(Hardware host) => new(host.Address, MachineSettings.DefaultPort);

    public static Endpoint NodeOf(Hardware host, int index) => new(host.Address, MachineSettings.DefaultPort + 1 + index);

    public Reply Call(Endpoint server, params string[] command) => Exchange(server, [command])[0];

    /// <summary>Half of the writes make new keys, and half replace values.</summary>
    public void Write(Endpoint server, int count)
    {
        string[][] writes =
        [
            .. Enumerable.Range(_writeCount, count).Select(static number =>
                new[] { "SET", $"key:{(number % 2 == 0 ? number : number % SharedKeyCount)}", $"balance={1000 + number}" }),
        ];
        _writeCount += count;
        ClusterLife.Eventually(Rule.NoDeadEnd, PatienceMs, () => Exchange(server, writes).FirstOrDefault(static it => it.IsError)?.Text);
        foreach (string[] write in writes) _values[write[1]] = write[2];
    }

    /// <summary>A port for clients must have all keys, and no others.</summary>
    public void RequireAll(Endpoint server)
    {
        ClusterLife.Eventually(Rule.NoDeadEnd, PatienceMs, () => Read(server) == _values.Count ? null : $"{server} refuses reads");
        ClusterLife.Eventually(Rule.NoLoss, PatienceMs,
            () => Call(server, "DBSIZE").Text is var size && size == $"{_values.Count}" ? null : $"{size} keys, not {_values.Count}");
    }

    /// <summary>Reads all keys. Each reply must be the right value or an error. Returns the number of values.</summary>
    public int Read(Endpoint server)
    {
        Reply[] replies = Exchange(server, [.. _values.Keys.Select(static key => new[] { "GET", key })]);
        foreach (((string key, string value), Reply reply) in _values.Zip(replies))
            ClusterLife.Require(reply.IsError || reply.Text == value, Rule.NoLoss, $"{key} is '{reply.Text}', not {value}");
        return replies.Count(static reply => !reply.IsError);
    }

    private Reply[] Exchange(Endpoint server, string[][] commands)
    {
        try
        {
            using var connection = Connection.Open(server, Options);
            if (connection.Call("AUTH", _password) is { IsError: true } refusal) return [refusal];
            foreach (string[] command in commands) connection.Write(command);
            connection.Flush();
            return [.. commands.Select(_ => connection.Read())];
        }
        catch (ConnectionException failure)
        {
            return [Reply.Scalar(ReplyKind.Error, failure.Message)];
        }
    }
}
