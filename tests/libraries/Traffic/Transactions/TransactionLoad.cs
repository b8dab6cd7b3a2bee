// The load for primary-port of a sharded cluster: transactions whose keys are in any slots.
//
//   running ─ BeginAudit ─▶ open requests end ─▶ all keys are read ─▶ and once more ─▶ quiet ─ Judge ─▶ running
//
// The second reading begins after the first has ended, so that it must have all parts of any transaction of which the first saw one.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Hexad.Histories;
using Hexad.Histories.Transactions;

namespace Hexad.Traffic.Transactions;

/// <summary>The keys and the history that some <see cref="TransactionClient"/>s share.</summary>
public sealed class TransactionLoad
{
    private const int AuditPipeline = 16, Readings = 2;
    private static readonly string[] OpenWork = ["txn_locked_slots", "txn_lock_waiters", "txn_intents", "txn_decisions", "txn_notes"];
    private readonly Workload _beside;
    private readonly List<Transaction> _history = [];
    private readonly Queue<Func<Attempt>> _unread = [];
    private readonly Dictionary<Transaction, Func<Attempt>?> _open = [];
    private Lists _lists;
    private Bank _bank;
    private int _keyCount, _readingsLeft;
    private bool _isHeld;

    /// <param name="beside">The load of the ordinary port. This one keeps its pace, pauses with it, and uses its slots.</param>
    /// <param name="seed">Determines the choices.</param>
    /// <param name="listCount">How many lists are in use at a time.</param>
    public TransactionLoad(Workload beside, ulong seed, int listCount = 6)
    {
        (_beside, Random) = (beside, new SeededRandom(seed));
        (_lists, _bank) = (new Lists(NewKey, Random, listCount), new Bank(NewKey, Random));
    }

    /// <summary>Whether a third of its transactions are scripts with keys in several slots, or run on copies for another reason.</summary>
    public bool UsesCopies { get; init; }

    /// <summary>Whether the runs of a burst have different keys and shards, and some bursts are MULTIs on the same keys.</summary>
    public bool VariesBursts { get; init; }

    public bool IsAuditing => _isHeld && (_readingsLeft > 0 || _unread.Count > 0 || _open.Count > 0);

    public long Acknowledged { get; private set; }

    public long Unknown { get; private set; }

    internal LoadOptions Options => _beside.Options;

    internal SeededRandom Random { get; }

    /// <summary>What a node still holds according to its INFO transactions, or null.</summary>
    public static string? LeftIn(string info) =>
        OpenWork.All(field => info.Contains($"\n{field}:0\r", StringComparison.Ordinal)) ? null : info.ReplaceLineEndings(" ");

    /// <summary>Stops the load until <see cref="Judge"/>, and lets the clients read all keys.</summary>
    public void BeginAudit() => (_isHeld, _readingsLeft) = (true, Readings);

    /// <summary>Returns the first flaw of the history, and lets the load go on. After a lapse or a flaw it takes new keys.</summary>
    /// <param name="lapseUs">See <see cref="TransactionChecker.Judge"/>.</param>
    public Finding? Judge(long lapseUs = long.MaxValue)
    {
        Finding? found = TransactionChecker.Judge(_history, lapseUs);
        _isHeld = false;
        if (found is null && lapseUs == long.MaxValue) return null;
        _history.Clear();
        (_lists, _bank) = (new Lists(NewKey, Random, _lists.ActiveCount), new Bank(NewKey, Random));
        return found;
    }

    /// <summary>The next pipeline of a client, which may be empty. The number of a burst decides its kind.</summary>
    internal List<Attempt> Next(long nowUs, long? burst)
    {
        List<Attempt> attempts = _isHeld ? NextReads() : _beside.IsPaused ? [] : burst is { } number ? DrawBurst(number) : Draw();
        Transaction? before = null;
        foreach (Transaction transaction in attempts.Select(static attempt => attempt.Transaction))
        {
            (transaction.InvokedUs, transaction.Predecessor, before) = (nowUs, before, transaction);
            _history.Add(transaction);
            _open.TryAdd(transaction, null);
        }

        return attempts;
    }

    internal void End(Transaction transaction, Outcome outcome, long nowUs)
    {
        (transaction.Outcome, transaction.CompletedUs) = (outcome, nowUs);
        _open.Remove(transaction, out Func<Attempt>? read);
        if (read is not null && outcome != Outcome.Acknowledged && transaction.BadReply is null) _unread.Enqueue(read);
        if (read is null && outcome == Outcome.Acknowledged) Acknowledged++;
        if (read is null && outcome == Outcome.Unknown) Unknown++;
    }

    private List<Attempt> NextReads()
    {
        if (_open.Count == 0 && _unread.Count == 0 && _readingsLeft > 0)
        {
            _readingsLeft--;
            foreach (Func<Attempt> read in _lists.Audit.Concat(_bank.Audit)) _unread.Enqueue(read);
        }

        List<Attempt> attempts = [];
        while (attempts.Count < AuditPipeline && _unread.TryDequeue(out Func<Attempt>? read))
        {
            attempts.Add(read());
            _open.Add(attempts[^1].Transaction, read);
        }

        return attempts;
    }

    private List<Attempt> DrawBurst(long number) => number % 4 == 0 ? [_bank.ReadAccounts()]
        : VariesBursts && number % 8 == 3 ? [_lists.HotMulti(), _lists.HotMulti()]
        : VariesBursts ? _lists.RunOnSome(writes: number % 4 != 2) : _lists.Run(writes: number % 4 != 2);

    private List<Attempt> Draw() => Random.Below(12) switch
    {
        0 => [_lists.Watched()],
        1 => [_bank.WatchedTransfer()],
        2 or 3 => [.. Enumerable.Range(0, 2 + Random.Below(4)).Select(_ => Random.Below(3) == 0 ? DrawOne() : _lists.Single())],
        _ => [DrawOne()],
    };

    private Attempt DrawOne() => UsesCopies && Random.Below(3) == 0 ? DrawOnCopies() : DrawInPlace();

    private Attempt DrawOnCopies() => Random.Below(8) switch
    {
        0 => _bank.ScriptedRead(),
        1 => _bank.PassCoinOn(),
        < 5 => _bank.ScriptedTransfer(),
        _ => _lists.Scripted(),
    };

    private Attempt DrawInPlace() => Random.Below(14) switch
    {
        0 => _lists.Single(),
        1 => _lists.ReadStrings(),
        2 => _bank.ReadAccounts(),
        3 => _bank.CountCoins(),
        4 or 5 => _bank.MoveCoins(),
        < 9 => _bank.Transfer(),
        _ => _lists.Multi(),
    };

    private string NewKey(string ending) => $"{Workload.Tag(Random.Below(Options.HashTags))}x{++_keyCount}:{ending}";
}
