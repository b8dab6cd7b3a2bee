using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Xunit;

namespace Hexad.Histories.Tests;

/// <summary>Compares the checker with the definition of linearizability, on histories that are small enough to try every order.</summary>
public sealed class BruteForceTests
{
    private const int Histories = 6_000, MaxOperations = 8;

    [Theory]
    [InlineData(KeyModel.Counter)]
    [InlineData(KeyModel.List)]
    [InlineData(KeyModel.Set)]
    [InlineData(KeyModel.Deliveries)]
    [InlineData(KeyModel.Register)]
    [InlineData(KeyModel.Expiring)]
    public void The_checker_agrees_with_a_search_of_all_orders(KeyModel model)
    {
        var random = new SeededRandom((ulong)model);
        int linearizable = 0;
        for (int i = 0; i < Histories; i++)
        {
            (History history, List<Access> accesses) = Generate(model, random);
            bool expected = Search(model, [.. accesses.Where(static access => access.Operation.Outcome != Outcome.Refused)], []);
            Judgment judgment = new Checker(history, Promise.Strict) { ClockErrorUs = long.MaxValue }.Judge();
            if (judgment.IsClean != expected)
                Assert.Fail($"linearizable: {expected}\n{string.Join('\n', accesses.Select(static access => access.Operation))}");
            if (expected) linearizable++;
        }

        Assert.InRange(linearizable, Histories / 20, Histories * 19 / 20);
    }

    /// <summary>Runs operations one after the other, with a few slips, and gives them timestamps that are about right.</summary>
    private static (History, List<Access>) Generate(KeyModel model, SeededRandom random)
    {
        var key = new Key("a", model);
        var history = new History();
        List<Access> accesses = [];
        List<long> state = [];
        int count = 2 + random.Below(MaxOperations - 1), spread = 1 + random.Below(8);
        for (int i = 1; i <= count; i++)
        {
            bool isWrite = random.Below(5) < 3 && (model != KeyModel.Expiring || !accesses.Exists(static access => access.IsWrite));
            Outcome outcome = random.Below(12) switch { 0 => Outcome.Refused, < 4 => Outcome.Unknown, _ => Outcome.Acknowledged };
            Access access = isWrite ? Access.Write(key, model == KeyModel.Counter ? 0 : i, timeToLiveUs: 1) : Access.Read(key);
            if (random.Below(10) == 0 && state.Count > 0) state.RemoveAt(random.Below(state.Count));
            if (random.Below(10) == 0) state.Reverse();
            long before = model == KeyModel.Expiring && random.Below(3) == 0 ? 0 : state.LastOrDefault();
            if (isWrite && (outcome == Outcome.Acknowledged || random.Below(outcome == Outcome.Unknown ? 2 : 8) == 0)) state.Add(i);
            if (outcome == Outcome.Acknowledged) SetResult(access, before, state, random);
            else if (model == KeyModel.Deliveries) access.Id = 0;

            var operation = new Operation(access);
            long atUs = 20 + (random.Below(6) == 0 ? random.Below(2 * count) : 2 * i), endUs = atUs + random.Below(spread);
            history.Invoke(operation, atUs - random.Below(spread));
            if (outcome == Outcome.Acknowledged) history.Acknowledge(operation, endUs);
            else if (outcome == Outcome.Refused) history.Refuse(operation, endUs);
            else history.Abandon(operation, endUs);
            accesses.Add(access);
        }

        return (history, accesses);
    }

    private static void SetResult(Access access, long before, List<long> state, SeededRandom random)
    {
        KeyModel model = access.Key.Model;
        if (access.IsWrite && (model == KeyModel.Expiring || random.Below(2) == 0)) return;
        if (model is KeyModel.Register or KeyModel.Expiring) access.Found = before;
        else if (access.IsWrite || model == KeyModel.Counter || random.Below(4) == 0) access.Size = state.Count;
        else access.Elements = [.. state];
    }

    /// <summary>Whether the remaining accesses can follow the writes in <paramref name="state"/> in some order.</summary>
    private static bool Search(KeyModel model, List<Access> left, List<long> state)
    {
        if (!left.Exists(IsCertain)) return true;
        if (model == KeyModel.Expiring && state is [_] && Search(model, left, [.. state, 0])) return true;
        foreach (Access next in left)
        {
            if (!next.IsWrite && !IsCertain(next)) continue;
            if (left.Exists(other => IsCertain(other) && other.Operation.CompletedUs < next.Operation.InvokedUs)) continue;
            List<Access> rest = left.FindAll(other => other != next);
            foreach (List<long> after in Successors(model, next, state, rest))
                if (Explains(model, next, state, after) && Search(model, rest, after)) return true;
        }

        return false;
    }

    private static IEnumerable<List<long>> Successors(KeyModel model, Access access, List<long> state, List<Access> rest)
    {
        if (!access.IsWrite) return [state];
        if (model != KeyModel.Deliveries) return [[.. state, access.Id]];

        // A delivery without a reply took an element that a read names, or one that none does. No element is delivered twice.
        IEnumerable<long> ids = IsCertain(access) ? [access.Id]
            : [.. rest.SelectMany(static other => other.Elements ?? []), -1 - state.Count];
        return ids.Except(state).Select(id => (List<long>)[.. state, id]);
    }

    private static bool Explains(KeyModel model, Access access, List<long> before, List<long> after)
    {
        if (access.Found is { } found) return found == before.LastOrDefault();
        if (access.Elements is not { } elements) return access.Size is null || access.Size == after.Count;
        return model == KeyModel.Set ? elements.Order().SequenceEqual(after.Order()) : elements.SequenceEqual(after);
    }

    private static bool IsCertain(Access access) => access.Operation.Outcome == Outcome.Acknowledged;
}
