using System.Collections.Generic;
using System.Linq;

using Hexad.Control;

namespace Hexad.Machines;

/// <summary>What the tools say about <c>redelivery-lists</c>.</summary>
internal static class RedeliveredLists
{
    public const string Option = "redelivery-lists";

    /// <summary>The queues of Sidekiq and RQ, and Celery's default one. Celery appends two control bytes and a priority.</summary>
    public const string OfJobQueues = "queue:*,rq:queue:*,celery,celery??[0-9]";

    private const string All = "all";

    /// <summary>The note for a cluster that would put back the elements of any list, once its clients have taken some.</summary>
    public static IEnumerable<Finding> Findings(ManagedState state, CommandText commands)
    {
        if (!state.Cluster.Nodes.All(static node => node.Options.GetValueOrDefault(Option) == All)) yield break;
        ObservedNode? used = state.Cluster.Nodes.FirstOrDefault(static node =>
            node.Options.GetValueOrDefault("redelivery-window") != "0" && node.Info.Number("cluster_remembered_elements") > 0);
        if (used is null) yield break;
        yield return Finding.Note(FindingCode.AllListsRedelivered, Option, "After a crash, BLPOP and BRPOP are undone on all lists.",
            "That saves jobs, but a list that serves as a lock or a semaphore gains tokens.",
            "Name your job queues instead. For those of Sidekiq and RQ, and Celery's default queue: "
                + commands.ForNode(used.Host, used.Port, "CONFIG", "SET", Option, commands.Quoted(OfJobQueues)).If(Precondition.Chosen));
    }

    /// <summary>How to cover a further queue; null if all lists are covered.</summary>
    public static string? AdviceForWorkers(NodeSession node, CommandText commands) =>
        node.Call("CONFIG", "GET", Option).Find(Option)?.Text is not (null or All) and var patterns
            ? $"After a crash, a job of BLPOP or BRPOP is put back only if its list matches {Option}. To add a queue, or one with a "
                + $"key prefix: {commands.Program("cli")} config set {Option} '{patterns},NAME*'"
            : null;
}
