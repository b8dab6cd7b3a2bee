namespace Hexad.Core;

/// <summary>What nodes and tools share about <c>redelivery-lists</c>.</summary>
public static class JobLists
{
    public const string Option = "redelivery-lists", All = "all";

    /// <summary>The queues of Sidekiq and RQ, and Celery's default one. Celery appends two control bytes and a priority.</summary>
    public const string Known = "queue:*,rq:queue:*,celery,celery??[0-9]";

    /// <summary>The field of INFO with the lists that have workers, and match no pattern; for <see cref="All"/>, no known one.</summary>
    public const string UnmatchedField = "cluster_unmatched_lists";

    /// <summary>The most lists that this field has. There may be more.</summary>
    public const int MaxUnmatched = 256;
}
