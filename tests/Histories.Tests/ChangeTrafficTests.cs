using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Traffic;
using Hexad.Traffic.Changes;
using Xunit;

namespace Hexad.Histories.Tests;

/// <summary>What goes wrong once in the stream of <see cref="ChangeTrafficTests"/>.</summary>
public enum StreamFault
{
    None,
    Omitted,
    Doubled,
    Swapped,
    TakenBack,
    SplitTransaction,
    OmittedScript,
    Rewritten,
    Gap,
}

/// <summary>The writers and the reader of changes, against a small server with a log.</summary>
public sealed class ChangeTrafficTests
{
    [Theory]
    [InlineData(StreamFault.None, null)]
    [InlineData(StreamFault.Omitted, "The reader lacks")]
    [InlineData(StreamFault.Doubled, "comes twice")]
    [InlineData(StreamFault.Swapped, "other changes of")]
    [InlineData(StreamFault.TakenBack, "but the reader has")]
    [InlineData(StreamFault.SplitTransaction, "changes the sum")]
    [InlineData(StreamFault.OmittedScript, "follows the count")]
    [InlineData(StreamFault.Rewritten, "where the reader has had")]
    [InlineData(StreamFault.Gap, "No fault explains")]
    public void A_planted_fault_is_found(StreamFault fault, string? sign)
    {
        var beside = new Workload(new History(), new LoadOptions { PauseUs = 2_000 });
        var traffic = new ChangeTraffic(beside, seed: 1, static _ => false) { IsSharded = false };
        var server = new Server(fault);
        Connection[] connections =
        [
            new(server, link => traffic.NewWriter(link, static () => ["server"], ChangeTraffic.AuditTimeoutUs)),
            new(server, link => traffic.NewReader(link, static () => ["server"])),
        ];
        long nowUs = 0;
        while (traffic.Writes.Count < 400) Array.ForEach(connections, each => each.Step(nowUs += 1000));
        for (traffic.BeginAudit(); !traffic.TryEndAudit();) Array.ForEach(connections, each => each.Step(nowUs += 1000));

        if (sign is null) Assert.Empty(traffic.Violations);
        else Assert.Contains(traffic.Violations, violation => violation.Contains(sign, StringComparison.Ordinal));
    }

    private sealed class Connection : ITransport
    {
        private readonly Server _server;
        private readonly IClient _client;
        private string _output = "";

        public Connection(Server server, Func<ITransport, IClient> makeClient) => (_server, _client) = (server, makeClient(this));

        public void Send(string address, byte[] bytes) => _output = _server.Answer([.. $"\r\n{Encoding.Latin1.GetString(bytes)}"
            .Split("\r\n*")[1..].Select(static request => request.Split("\r\n").Where(static (_, i) => i > 0 && i % 2 == 0).ToArray())]);

        public void Close(string address)
        {
        }

        public void Step(long nowUs)
        {
            _client.Wake(nowUs);
            if (_output.Length > 0) _client.Received("server", Encoding.Latin1.GetBytes(_output), nowUs);
            _output = "";
        }
    }

    private sealed class Server(StreamFault fault)
    {
        private const long Healthy = 200, EndOfStamp = 999;

        private readonly Dictionary<string, List<string>> _values = [];
        private readonly List<(long Stamp, long Number, string[] Command)> _log = [];
        private bool _hasStruck;
        private long _stamp = 1, _readStamp;

        public string Answer(string[][] requests)
        {
            if (requests is [["INFO", ..]]) return Bulk("changes_stream:log\r\n");
            if (requests is [["XREAD", .. var words]]) return Read(words[0] == "COUNT" ? int.Parse(words[1]) : 1, words[^1]);
            _stamp++;
            return requests is [var single] ? Write(single, isAlone: true)
                : $"+OK\r\n{string.Concat(requests[1..^1].Select(static _ => "+QUEUED\r\n"))}"
                    + Array(requests[1..^1].Select(command => Write(command, isAlone: false)));
        }

        private static string Bulk(string text) => $"${text.Length}\r\n{text}\r\n";

        private static string Array(IEnumerable<string> elements)
        {
            string[] all = [.. elements];
            return $"*{all.Length}\r\n{string.Concat(all)}";
        }

        private static string Entry(long stamp, long number, IEnumerable<string> fields) =>
            Array([Bulk($"{stamp}-{number}"), Array(fields.Select(Bulk))]);

        private bool Strikes(StreamFault kind) => fault == kind && _stamp > Healthy && !_hasStruck && (_hasStruck = true);

        private List<string> ValuesOf(string key) => _values[key] = _values.GetValueOrDefault(key) ?? [];

        private void Log(params string[] command) => _log.Add((_stamp, _log.Count(entry => entry.Stamp == _stamp), command));

        private string Write(string[] command, bool isAlone)
        {
            List<string> values = ValuesOf(command[1]);
            switch (command[0])
            {
                case "LRANGE": return Array(values.Select(Bulk));
                case "GET": return "$-1\r\n";
                case "EVAL": return Array(command[3..^1].Select(key => Count(key, command[^1])));
                case "RPUSH": return Push(command, values, isAlone);
                case "SET":
                    Log(command);
                    values.Add(command[2]);
                    return values.Count > 1 ? Bulk(values[^2]) : "$-1\r\n";
                default:
                    Log(command);
                    if (command[0] == "DECRBY" && Strikes(StreamFault.SplitTransaction)) _log.Add((_stamp++, EndOfStamp, []));
                    return ":0\r\n";
            }
        }

        private string Count(string key, string id)
        {
            ValuesOf(key).Add(id);
            if (!Strikes(StreamFault.OmittedScript)) Log("MSET", key, $"{id}:{_values[key].Count}");
            return $":{_values[key].Count}\r\n";
        }

        private string Push(string[] command, List<string> list, bool isAlone)
        {
            int before = _log.FindLastIndex(entry => entry.Command is [_, var key, ..] && key == command[1]);
            if (!isAlone || !Strikes(StreamFault.Omitted)) Log(command);
            if (Strikes(StreamFault.Doubled)) Log(command);
            if (before >= 0 && _log[before].Stamp > _readStamp && Strikes(StreamFault.Swapped))
                (_log[before], _log[^1]) = (_log[before] with { Command = command }, _log[^1] with { Command = _log[before].Command });
            if (Strikes(StreamFault.TakenBack)) return "-UNCOMMITTED\r\n";
            list.Add(command[2]);
            return $":{list.Count}\r\n";
        }

        private string Read(int count, string position)
        {
            if (Strikes(StreamFault.Gap)) return "-CHANGESLOST No node has the changes\r\n";
            string database = fault == StreamFault.Rewritten && _stamp > Healthy ? "1" : "0";
            long closed = _readStamp = _stamp;
            (long, long) after = position == "$" ? (closed, EndOfStamp - 1)
                : (long.Parse(position.Split('-')[0]), long.Parse(position.Split('-')[1]));
            string[] entries = [.. _log.Append((Stamp: closed, Number: EndOfStamp, Command: []))
                .Where(entry => (entry.Stamp, entry.Number).CompareTo(after) > 0).Take(count)
                .Select(entry => Entry(entry.Stamp, entry.Number, entry.Command is not [var name, var key, var value, ..]
                    ? ["event", "progress"]
                    : ["event", "write", "db", database, "command", name.ToLowerInvariant(), "key", key, "arg2", value]))];
            return entries.Length == 0 ? "*-1\r\n" : Array([Array([Bulk("log"), Array(entries)])]);
        }
    }
}
