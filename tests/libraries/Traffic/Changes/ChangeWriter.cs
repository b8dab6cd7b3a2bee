using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Histories;
using Hexad.Histories.Transactions;
using Hexad.Traffic.Transactions;

namespace Hexad.Traffic.Changes;

/// <summary>A client of primary-port whose writes a reader of changes can recognize. It never repeats one.</summary>
internal sealed class ChangeWriter(ChangeTraffic traffic, ITransport transport, Func<IReadOnlyList<string>> addresses, long timeoutUs)
    : PortClient(traffic, transport, addresses, timeoutUs)
{
    // It has few calls, since a simulator that interrupts each would make it a long script. Counts have seven digits.
    private const string CountScript = "local counts, set = redis.call('MGET', unpack(KEYS)), {} for i = 1, #KEYS do "
        + "counts[i] = string.sub(counts[i] or '1000000', -7) + 1 set[2 * i - 1] = KEYS[i] set[2 * i] = ARGV[1] .. ':' .. counts[i] "
        + "end redis.call('MSET', unpack(set)) return counts";

    // A client that gives up soon and tries again could keep a slow node from ever finishing the write of an audit.
    private readonly bool _audits = timeoutUs >= ChangeTraffic.AuditTimeoutUs;
    private (Write Write, Attempt Attempt) _last;

    protected override string[][] Next(long nowUs)
    {
        if (Traffic.IsAuditing && Traffic.Reading is { } reading)
        {
            if (!_audits || reading.Audit is not null) return [];
            _last = ReadAndPush(nowUs, reading);
        }
        else if (Traffic.IsPaused || Random.Below(2) == 0)
        {
            return [];
        }
        else
        {
            _last = Random.Below(8) switch
            {
                < 3 => Push(nowUs, Some(Traffic.Lists, 1)),
                < 6 => Transfer(nowUs),
                6 => Count(nowUs, Some(Traffic.Counters, 1 + Random.Below(3))),
                _ => SetExpiring(nowUs),
            };
        }

        return _last.Attempt.Requests;
    }

    protected override bool Take(List<Reply> replies, long nowUs)
    {
        Write write = _last.Write;
        (write.Server, write.Outcome) = (Server, _last.Attempt.Interpret(replies));
        if (write.Outcome != Outcome.Acknowledged) return replies.Exists(static reply => reply is { IsError: true, Code: "READONLY" });
        write.AcknowledgedUs = nowUs;
        return true;
    }

    private static IEnumerable<string[]> Pushes(Write write) => write.Keys.Select(key => (string[])["RPUSH", key, write.Id]);

    private static (Write, Attempt) Of(Write write, string[][] commands, Action<Reply[]>? decode = null) =>
        (write, new Attempt(new Transaction(), commands, replies =>
        {
            write.Counts = Array.ConvertAll(commands is [["EVAL", ..]] ? replies[0].Tuple(write.Keys.Count) : replies[^write.Keys.Count..],
                static reply => reply.Number);
            decode?.Invoke(replies);
        })
        { IsMulti = commands.Length > 1 });

    private (Write, Attempt) Push(long nowUs, string[] lists, params string[][] others)
    {
        Write write = Traffic.NewWrite(lists, nowUs);
        return Of(write, [.. others, .. Pushes(write)]);
    }

    private (Write, Attempt) Transfer(long nowUs)
    {
        (string[] accounts, string amount) = (Some(Traffic.Accounts, 2), $"{1 + Random.Below(1_000_000)}");
        return Push(nowUs, Some(Traffic.Lists, 1 + Random.Below(2)), ["DECRBY", accounts[0], amount], ["INCRBY", accounts[1], amount]);
    }

    // The key often expires while a transaction has locked it.
    private (Write, Attempt) SetExpiring(long nowUs)
    {
        Write write = Traffic.NewWrite(Some(Traffic.Lists, Random.Below(3)), nowUs);
        return Of(write, [["SET", Traffic.Expiring, write.Id, "PX", $"{1 + Random.Below(300)}", "GET"], .. Pushes(write)],
            replies => write.Replaced = replies[0].Text);
    }

    private (Write, Attempt) Count(long nowUs, string[] counters)
    {
        Write write = Traffic.NewWrite(counters, nowUs);
        return Of(write, [["EVAL", CountScript, $"{counters.Length}", .. counters, write.Id]]);
    }

    // It reads the counters too, so that their changes so far have no later stamp.
    private (Write, Attempt) ReadAndPush(long nowUs, Reading audited)
    {
        Write write = Traffic.NewWrite([.. Traffic.Lists], nowUs);
        IEnumerable<string[]> ranges = write.Keys.Select(static key => (string[])["LRANGE", key, "0", "-1"]);
        return Of(write, [.. ranges, .. Traffic.Counters.Select(static key => (string[])["GET", key]), .. Pushes(write)], replies =>
        {
            write.Before = Array.ConvertAll(replies[..write.Keys.Count], static list => Array.ConvertAll(list.Elements, id => id.Bulk));
            audited.Audit = write;
        });
    }

    private string[] Some(IReadOnlyList<string> keys, int count) => [.. keys.OrderBy(_ => Random.Next()).Take(count)];
}
