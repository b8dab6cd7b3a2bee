// Checks strict serializability across keys, with the method of Elle (Kingsbury and Alvaro, 2020). Transactions append unique values to
// lists and read whole lists, so the replies reveal the order of the writes to each list. A transaction must come before another if
//
//   its value is before the other's in a list          the other has read its value
//   it has read a list without the other's value       it ended before the other began, or is before it in a pipeline
//
// One order explains all replies exactly if these edges form no cycle. A transaction of unknown outcome counts once any of its values has
// been read, and then with all its appends: so a half transaction is a cycle, too, as are a lost write and a stale read.
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Histories.Transactions;

/// <summary>Finds what checking each key by itself cannot see.</summary>
public sealed class TransactionChecker
{
    private readonly Dictionary<long, (Transaction Writer, string Key)> _appends = [];
    private readonly Dictionary<string, SortedList<int, long>> _orders = [];
    private readonly Dictionary<long, (int Place, Transaction Witness)> _places = [];
    private readonly Precedence _graph = new();

    private TransactionChecker(IEnumerable<Transaction> history)
    {
        foreach (Transaction transaction in history)
        {
            foreach (ListStep step in transaction.Steps)
            {
                _orders.TryAdd(step.Key, []);
                if (step.Appended is { } value) _appends.Add(value, (transaction, step.Key));
            }
        }
    }

    /// <summary>Returns the first flaw of a history, or null.</summary>
    /// <param name="history">All transactions on some keys.</param>
    /// <param name="lapseUs">When a fault began that may lose writes. Later replies may lack any values, but have no wrong ones.</param>
    public static Finding? Judge(IReadOnlyList<Transaction> history, long lapseUs = long.MaxValue)
    {
        var checker = new TransactionChecker(history);
        Transaction[] promised = [.. history.Where(each => each.Outcome == Outcome.Acknowledged && each.CompletedUs < lapseUs)];
        return history.Select(checker.CheckValues).Concat(promised.Select(CheckAlone)).Concat(promised.Select(checker.LearnOrders))
            .FirstOrDefault(static found => found is not null) ?? checker.FindCycle(promised);
    }

    private Finding? CheckValues(Transaction reader)
    {
        if (reader.BadReply is { } reason) return new Finding(Flaw.BadReply, reason, reader);
        foreach (ListStep step in reader.Steps)
        {
            HashSet<long> seen = [];
            foreach (long value in step.Values)
            {
                (Transaction writer, string key) = _appends.GetValueOrDefault(value);
                if (key != step.Key) return new Finding(Flaw.Phantom, $"{value} was never appended to {step.Key}", reader);
                if (writer.Outcome == Outcome.Refused) return new Finding(Flaw.Phantom, $"{key} has the refused {value}", writer, reader);
                if (!seen.Add(value)) return new Finding(Flaw.Duplicate, $"{key} has {value} twice", writer, reader);
            }
        }

        return null;
    }

    private static Finding? CheckAlone(Transaction transaction)
    {
        if (transaction.Balances.Sum() is not 0 and long sum) return new Finding(Flaw.WrongSum, $"the sum is {sum}", transaction);
        Dictionary<string, int> lengths = [];
        foreach (ListStep step in transaction.Steps)
        {
            if (lengths.TryGetValue(step.Key, out int before) && step.Length != before + (step.Appended is null ? 0 : 1))
                return new Finding(Flaw.Interleaving, $"{step.Key} had {before} values, and then {step.Length}", transaction);
            lengths[step.Key] = step.Length;
        }

        return null;
    }

    private Finding? LearnOrders(Transaction witness)
    {
        foreach (ListStep step in witness.Steps)
        {
            if (step.Appended is { } own && Learn(step.Key, step.Length, own, witness) is { } found) return found;
            for (int i = 0; i < step.Values.Length; i++)
                if (Learn(step.Key, i + 1, step.Values[i], witness) is { } fork) return fork;
        }

        return null;
    }

    private Finding? Learn(string key, int place, long value, Transaction witness)
    {
        if (_places.TryGetValue(value, out (int Place, Transaction Witness) known))
        {
            return known.Place == place ? null
                : new Finding(Flaw.Fork, $"{value} is number {known.Place} and number {place} of {key}", known.Witness, witness);
        }

        if (_orders[key].TryGetValue(place, out long other))
            return new Finding(Flaw.Fork, $"number {place} of {key} is both {other} and {value}", _places[other].Witness, witness);
        _orders[key].Add(place, value);
        _places.Add(value, (place, witness));
        return null;
    }

    private Finding? FindCycle(Transaction[] promised)
    {
        HashSet<Transaction> committed = [.. promised, .. _places.Keys.Select(WriterOf)];
        foreach ((string key, SortedList<int, long> order) in _orders)
            foreach ((long first, long second) in order.Values.Zip(order.Values.Skip(1)))
                _graph.Add(WriterOf(first), WriterOf(second), $"{first} is before {second} in {key}");
        foreach (Transaction reader in promised)
            foreach (ListStep step in reader.Steps.Where(static step => step.Appended is null))
                AddRead(reader, step);
        foreach (Transaction each in committed)
        {
            if (each.Predecessor is { } first && committed.Contains(first)) _graph.Add(first, each, "it is first in their pipeline");
            foreach (ListStep step in each.Steps)
                if (step.Appended is { } value && !_places.ContainsKey(value)) _graph.Add(_orders[step.Key], each, "");
        }

        AddRealTime(promised, committed);
        return _graph.FindCycle();
    }

    // The order of a list is also the junction between its reads and the appends that none of them has seen.
    private void AddRead(Transaction reader, ListStep step)
    {
        SortedList<int, long> order = _orders[step.Key];
        if (step.Values is [.., long last]) _graph.Add(WriterOf(last), reader, $"{last} was read from {step.Key}");
        string lack = $"its read of {step.Key} lacks a value of the next";
        if (step.Length < order.Count) _graph.Add(reader, WriterOf(order.Values[step.Length]), lack);
        _graph.Add(reader, order, lack);
    }

    // A chain of junctions, one for each reply.
    private void AddRealTime(Transaction[] promised, IEnumerable<Transaction> committed)
    {
        var replies = new Queue<Transaction>(promised.OrderBy(static each => each.CompletedUs));
        object present = new();
        foreach (Transaction later in committed.OrderBy(static each => each.InvokedUs))
        {
            while (replies.TryPeek(out Transaction? earlier) && earlier.CompletedUs < later.InvokedUs)
            {
                object next = new();
                _graph.Add(replies.Dequeue(), next, "it ended before the next began");
                _graph.Add(present, next, "");
                present = next;
            }

            _graph.Add(present, later, "");
        }
    }

    private Transaction WriterOf(long value) => _appends[value].Writer;
}
