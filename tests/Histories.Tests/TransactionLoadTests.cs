using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Histories.Transactions;
using Hexad.Traffic;
using Hexad.Traffic.Transactions;
using Xunit;

namespace Hexad.Histories.Tests;

/// <summary>What is wrong with the server of <see cref="TransactionLoadTests"/>.</summary>
public enum PlantedFault
{
    None,
    NoLocks,
    ReadsWithoutLocks,
    IgnoredWatch,
    HalfAfterCrash,
    PartTwice,
    RefusedAfterRunning,
    ReorderedPipeline,
    MoveInTwoSteps,
}

/// <summary>The load and the checker together, against a small server whose connections take turns.</summary>
public sealed class TransactionLoadTests
{
    [Theory]
    [InlineData(PlantedFault.None)]
    [InlineData(PlantedFault.NoLocks, Flaw.WrongSum, Flaw.Interleaving, Flaw.Cycle)]
    [InlineData(PlantedFault.ReadsWithoutLocks, Flaw.WrongSum, Flaw.Cycle)]
    [InlineData(PlantedFault.IgnoredWatch, Flaw.WrongSum, Flaw.Interleaving, Flaw.Cycle)]
    [InlineData(PlantedFault.HalfAfterCrash, Flaw.WrongSum, Flaw.Cycle)]
    [InlineData(PlantedFault.PartTwice, Flaw.Duplicate)]
    [InlineData(PlantedFault.RefusedAfterRunning, Flaw.Phantom)]
    [InlineData(PlantedFault.ReorderedPipeline, Flaw.Cycle)]
    [InlineData(PlantedFault.MoveInTwoSteps, Flaw.WrongSum)]
    public void A_planted_fault_is_found(PlantedFault fault, params Flaw[] signs)
    {
        var load = new TransactionLoad(new Workload(new History(), new LoadOptions { PauseUs = 2_000 }), seed: 1);
        var random = new SeededRandom(1);
        Dictionary<string, string> data = [];
        Connection[] connections = [.. Enumerable.Range(0, 4).Select(_ => new Connection(load, data, fault, random))];
        long nowUs = 0;
        while (load.Acknowledged < 1500) connections[random.Below(4)].Step(nowUs += 1000);
        for (load.BeginAudit(); load.IsAuditing;) connections[random.Below(4)].Step(nowUs += 1000);

        Finding? found = load.Judge();
        Assert.True(found is null ? signs.Length == 0 : signs.Contains(found.Kind), $"found: {found}");
        Assert.Equal(fault != PlantedFault.RefusedAfterRunning, load.Unknown > 0);
    }

    [Fact]
    public void A_node_is_idle_only_if_it_reports_every_count_as_zero()
    {
        const string Idle = "#\r\ntxn_locked_slots:0\r\ntxn_lock_waiters:0\r\ntxn_intents:0\r\ntxn_decisions:0\r\ntxn_notes:0\r\n";
        Assert.Null(TransactionLoad.LeftIn(Idle));
        Assert.Contains("txn_locked_slots:10", TransactionLoad.LeftIn(Idle.Replace("slots:0", "slots:10")));
        Assert.NotNull(TransactionLoad.LeftIn(""));
    }

    /// <summary>The server's end of one client. A list is a text with a comma after each element. At a null, others get a turn.</summary>
    private sealed class Connection : ITransport
    {
        private readonly TransactionClient _client;
        private readonly Dictionary<string, string> _data;
        private readonly Dictionary<string, string> _watched = [];
        private readonly PlantedFault _fault;
        private readonly SeededRandom _random;
        private IEnumerator<string?>? _output;

        public Connection(TransactionLoad load, Dictionary<string, string> data, PlantedFault fault, SeededRandom random) =>
            (_client, _data, _fault, _random) = (new TransactionClient(load, this, static () => ["a:1"], 10_000_000), data, fault, random);

        public void Send(string address, byte[] bytes) => _output = Serve([.. Encoding.Latin1.GetString(bytes).Split('*')[1..]
            .Select(static request => request.Split("\r\n").Where(static (_, i) => i > 0 && i % 2 == 0).ToArray())]).GetEnumerator();

        public void Close(string address)
        {
            _output = null;
            _watched.Clear();
        }

        public void Step(long nowUs)
        {
            _client.Wake(nowUs);
            while (_output?.MoveNext() == true && _output.Current is { } text)
                _client.Received("a:1", Encoding.Latin1.GetBytes(text), nowUs);
        }

        private static string Bulk(string text) => text == "" ? "$-1\r\n" : $"${text.Length}\r\n{text}\r\n";

        private IEnumerable<string?> Serve(string[][] requests)
        {
            if (_fault == PlantedFault.ReorderedPipeline && requests.All(static request => request[0] is "RPUSH" or "APPEND" or "GET"))
            {
                yield return string.Concat(Enumerable.Reverse(requests).Select(request => string.Concat(Run(request))).ToList()
                    .AsEnumerable().Reverse());
                yield break;
            }

            List<string[]>? queued = null;
            foreach (string[] request in requests)
            {
                yield return null;
                foreach (string? text in request[0] == "EXEC" ? Execute(queued!) : queued is null ? Run(request) : ["+QUEUED\r\n"])
                    yield return text;
                queued = request[0] == "MULTI" ? [] : request[0] == "EXEC" || queued is null ? null : [.. queued, request];
            }
        }

        private IEnumerable<string?> Execute(List<string[]> commands)
        {
            bool isChanged = _fault != PlantedFault.IgnoredWatch && _watched.Any(each => Get(each.Key) != each.Value);
            _watched.Clear();
            if (isChanged) return ["*-1\r\n"];
            if (_random.Below(15) != 0)
            {
                return commands.SelectMany(command => Run(command).Append(_fault == PlantedFault.NoLocks ? null : ""))
                    .Prepend($"*{commands.Count}\r\n");
            }

            List<string[]> survivors = _fault == PlantedFault.HalfAfterCrash ? commands[..1]
                : _fault == PlantedFault.PartTwice ? [.. commands, commands[0]] : _random.Below(2) == 0 ? commands : [];
            return survivors.SelectMany(Run).Select(static _ => "")
                .Append(_fault == PlantedFault.RefusedAfterRunning ? "-TRYAGAIN\r\n" : "-UNCOMMITTED\r\n");
        }

        private IEnumerable<string?> Run(string[] request) => request switch
        {
            ["MGET", .. string[] keys] => keys
                .SelectMany(key => (string?[])[Bulk(Get(key)), _fault == PlantedFault.ReadsWithoutLocks ? null : ""])
                .Prepend($"*{keys.Length}\r\n"),
            ["EVAL", string body, _, .. string[] rest] => Run([body.Split('\'')[1], .. rest]),
            ["LMOVE" or "BLMOVE" or "RENAMENX", string from, string to, ..] => MoveCoin(from, to),
            ["GET", string key] => [Bulk(Get(key))],
            ["LLEN", string key] => [$":{Get(key).Count(',')}\r\n"],
            ["LRANGE", string key, ..] => [$"*{Get(key).Count(',')}\r\n{string.Concat(Get(key).Split(',')[..^1].Select(Bulk))}"],
            ["APPEND", string key, string value] => [$":{(_data[key] = Get(key) + value).Length}\r\n"],
            ["RPUSH", string key, string value] => [$":{(_data[key] = $"{Get(key)}{value},").Count(',')}\r\n"],
            ["DECR", string key] => Run(["INCRBY", key, "-1"]),
            ["DECRBY", string key, string amount] => Run(["INCRBY", key, $"-{amount}"]),
            ["INCRBY", string key, string by] =>
                [$":{_data[key] = $"{long.Parse(_data.GetValueOrDefault(key, "0")) + long.Parse(by)}"}\r\n"],
            _ => [Store(request)],
        };

        private string Store(string[] request)
        {
            if (request is ["MSET", string a, string x, string b, string y]) (_data[a], _data[b]) = (x, y);
            foreach (string key in request[0] == "WATCH" ? request[1..] : []) _watched[key] = Get(key);
            return "+OK\r\n";
        }

        private IEnumerable<string?> MoveCoin(string from, string to)
        {
            string coin = Get(from)[..(Get(from).IndexOf(',') + 1)];
            _data[from] = Get(from)[coin.Length..];
            if (_fault == PlantedFault.MoveInTwoSteps) yield return null;
            _data[to] = Get(to) + coin;
            yield return Bulk(coin);
        }

        private string Get(string key) => _data.GetValueOrDefault(key, "");
    }
}
