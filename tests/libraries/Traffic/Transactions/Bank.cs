using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Hexad.Histories.Transactions;

namespace Hexad.Traffic.Transactions;

/// <summary>
/// Two sums that stay 0. Accounts are numbers, which begin as missing keys and may be overdrawn. Purses are lists of coins, and the mint
/// is a number that owes one for each coin: they bring in the commands that choose by what exists, or carry a value to another key.
/// </summary>
/// <param name="newKey">Names a new key with this ending.</param>
/// <param name="random">Makes the choices.</param>
internal sealed class Bank(Func<string, string> newKey, SeededRandom random)
{
    private const int AccountCount = 6, PurseCount = 4, MintAttempts = 6;

    // It computes the balances from what it has read, so a copy that is stale or stored twice spoils the sum.
    private const string TransferScript = "local held = redis.call('MGET', KEYS[1], KEYS[2]) return redis.call('MSET', "
        + "KEYS[1], string.format('%d', (held[1] or 0) - ARGV[1]), KEYS[2], string.format('%d', (held[2] or 0) + ARGV[1]))";

    // It finds its keys one by one, and so starts again for each.
    private const string ComputesKeys = "local KEYS = {ARGV[2]:match('(.*) (.*)')} redis.call('EXISTS', KEYS[1]) ";

    private readonly string[] _accounts = [.. Enumerable.Repeat("account", AccountCount).Select(newKey)];
    private readonly string[] _purses = [.. Enumerable.Repeat("purse", PurseCount).Select(newKey)];
    private readonly string _mint = newKey("mint");
    private int _mintCount;

    public IEnumerable<Func<Attempt>> Audit => [ReadAccounts, CountCoins];

    public Attempt Transfer()
    {
        (string from, string to) = TwoOf(_accounts);
        string amount = $"{Amount()}";
        return Write(["DECRBY", from, amount], ["INCRBY", to, amount]);
    }

    /// <summary>The client computes the balances, so only WATCH keeps another transfer from being overwritten.</summary>
    public Attempt WatchedTransfer()
    {
        (string from, string to) = TwoOf(_accounts);
        var whole = new Transaction();
        long amount = Amount();
        long[] before = [];
        return new Attempt(whole, [["WATCH", from, to], ["MGET", from, to]], replies => before = Balances(replies[1].Tuple(2)))
        {
            Then = () => new Attempt(whole, [["MSET", from, $"{before[0] - amount}", to, $"{before[1] + amount}"]],
                static replies => replies[0].Expect("OK"))
            { IsMulti = true, IsWatched = true },
        };
    }

    public Attempt ScriptedTransfer()
    {
        (string from, string to) = TwoOf(_accounts);
        long amount = Amount();
        string[] eval = amount % 2 == 0
            ? ["EVAL", ComputesKeys + TransferScript, "0", $"{amount}", $"{from} {to}"]
            : ["EVAL", TransferScript, "2", from, to, $"{amount}"];
        return new Attempt(new Transaction(), [eval], static replies => replies[0].Expect("OK"));
    }

    public Attempt ScriptedRead()
    {
        var read = new Transaction();
        return new Attempt(read, [["EVAL_RO", "return redis.call('MGET', unpack(KEYS))", $"{AccountCount}", .. _accounts]],
            replies => read.Balances = Balances(replies[0].Tuple(AccountCount)));
    }

    /// <summary>The second move depends on the first, so the transaction runs on copies.</summary>
    public Attempt PassCoinOn()
    {
        (string from, string to) = TwoOf(_purses);
        return Write(["LMOVE", from, to, "LEFT", "RIGHT"], ["LMOVE", to, _purses[random.Below(PurseCount)], "LEFT", "RIGHT"]);
    }

    public Attempt MoveCoins()
    {
        (string from, string to) = TwoOf(_purses);

        // With few coins, purses are often empty.
        if (_mintCount++ < MintAttempts) return Write(["DECR", _mint], ["RPUSH", to, "coin"]);
        return Write(random.Below(4) switch
        {
            0 => ["RENAMENX", from, to],
            1 => ["BLMOVE", from, to, "LEFT", "RIGHT", "0.05"],
            _ => (string[])["LMOVE", from, to, "LEFT", "RIGHT"],
        });
    }

    public Attempt ReadAccounts()
    {
        var read = new Transaction();
        return new Attempt(read, [["MGET", .. _accounts]], replies => read.Balances = Balances(replies[0].Tuple(AccountCount)));
    }

    public Attempt CountCoins()
    {
        var read = new Transaction();
        string[][] commands = [["GET", _mint], .. _purses.Select(static purse => (string[])["LLEN", purse])];
        return new Attempt(read, commands, replies => read.Balances = Balances(replies)) { IsMulti = true };
    }

    private static Attempt Write(params string[][] commands) =>
        new(new Transaction(), commands, static _ => { }) { IsMulti = commands.Length > 1 };

    private static long[] Balances(Reply[] replies) => Array.ConvertAll(replies, static reply => reply.IsNull ? 0 : reply.Number);

    // The amount in a wrong sum then points to one transfer.
    private int Amount() => 1 + random.Below(1_000_000);

    private (string, string) TwoOf(string[] keys)
    {
        int first = random.Below(keys.Length);
        return (keys[first], keys[(first + 1 + random.Below(keys.Length - 1)) % keys.Length]);
    }
}
