using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Control;
using Hexad.Core;

namespace Hexad.Machines;

/// <summary>What the tools say about <c>redelivery-lists</c>.</summary>
internal static class RedeliveredLists
{
    private const string Option = JobLists.Option, All = JobLists.All;
    private const int MaxNamed = 16;

    /// <summary>The lists that have workers on a node, and match no pattern. Each is returned as a pattern.</summary>
    public static IEnumerable<string> UnmatchedIn(string? field) =>
        (field ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries).Select(KeyGroup.Unescape).OfType<byte[]>().Select(PatternOf);

    /// <summary><paramref name="upgrade"/> is null until the cluster has taken the present defaults.</summary>
    public static IEnumerable<Finding> Findings(ManagedState state, TakenDefaults? upgrade, bool isStandby, CommandText commands)
    {
        IReadOnlyList<ObservedNode> nodes = state.Cluster.Nodes;
        if (nodes.Select(static node => node.Options.GetValueOrDefault(Option)).Distinct().ToArray() is not [{ } value]) yield break;
        string[] unmatched =
            [.. nodes.SelectMany(static node => UnmatchedIn(node.Info[JobLists.UnmatchedField])).Distinct().Order(StringComparer.Ordinal)];
        AdvisedCommand Set(string patterns) =>
            commands.ForNode(nodes[0].Host, nodes[0].Port, "CONFIG", "SET", Option, commands.Quoted(patterns)).If(Precondition.Chosen);

        if (value == All && upgrade is null && !isStandby && nodes.All(static node => node.Info[JobLists.UnmatchedField] is not null))
        {
            yield return Finding.Risk(FindingCode.AllListsRedelivered, Option, "The upgrade is finding out which lists are job queues.",
                "Until then, a crash adds tokens to a list that serves as a lock.", "Wait for some seconds.");
        }
        else if (value == All && nodes.Any(static node => node.Info.Number("cluster_remembered_elements") > 0))
        {
            yield return Finding.Note(FindingCode.AllListsRedelivered, Option, "After a crash, BLPOP and BRPOP are undone on all lists.",
                "That saves jobs, but a list that serves as a lock or a semaphore gains tokens.",
                "Name your job queues instead. For those of Sidekiq and RQ, and Celery's default queue: " + Set(JobLists.Known));
        }
        else if (value != All && unmatched.Length > 0)
        {
            yield return Finding.Note(FindingCode.ListsNotRedelivered, Option,
                $"Workers wait for lists that do not match {Option}: {Named(unmatched)}.",
                "A crash can lose the jobs that were just taken from them. That is right for a lock or a semaphore.",
                "Add those that are job queues: " + Set(string.Join(',', unmatched.Take(MaxNamed).Prepend(value))));
        }

        if (value is not (All or JobLists.Known) && value == upgrade?.Lists)
        {
            yield return Finding.Note(FindingCode.ListsAdded, Option,
                $"The upgrade has added the lists that had workers to {Option}: {Named(value[(JobLists.Known.Length + 1)..].Split(','))}.",
                "If one of them is a lock or a semaphore, a crash adds tokens to it.",
                "Keep only the job queues. To keep none of them: " + Set(JobLists.Known));
        }
    }

    /// <summary>How to cover a further queue; null if all lists are covered.</summary>
    public static string? AdviceForWorkers(NodeSession node, CommandText commands) =>
        node.Call("CONFIG", "GET", Option).Find(Option)?.Text is not (null or All) and var patterns
            ? $"After a crash, a job of BLPOP or BRPOP is put back only if its list matches {Option}. To add a queue, or one with a "
                + $"key prefix: {commands.Program("cli")} config set {Option} '{patterns},NAME*'"
            : null;

    private static string Named(string[] lists) =>
        string.Join(", ", lists.Take(MaxNamed)) + (lists.Length > MaxNamed ? $" and {lists.Length - MaxNamed} more" : "");

    // A question mark stands for each byte that has a meaning in the option, in a pattern or in a shell.
    private static string PatternOf(byte[] key) =>
        string.Concat(key.Select(static each => char.IsAsciiLetterOrDigit((char)each) || ":_-./@+{}"u8.Contains(each) ? (char)each : '?'));
}
