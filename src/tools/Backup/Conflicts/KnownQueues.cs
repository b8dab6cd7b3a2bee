using System;
using Hexad.Core;

namespace Hexad.Backup;

/// <summary>The lists of job libraries under their default names, with the end from which their workers take the next job.</summary>
internal static class KnownQueues
{
    private static readonly (string Pattern, string End)[] All =
    [
        ("queue:*", ListPutBack.Tail), // Sidekiq
        ("celery", ListPutBack.Tail),
        ("celery??[0-9]", ListPutBack.Tail), // two control bytes and a priority
        ("bull:*:wait", ListPutBack.Tail),
        ("bull:*:paused", ListPutBack.Tail),
        ("rq:queue:*", ListPutBack.Head),
    ];

    /// <summary>Null for any other list.</summary>
    public static string? EndOf(Conflict list) =>
        Array.Find(All, queue => Glob.Matches(Conflict.BytesOf(queue.Pattern), Conflict.BytesOf(list.Key))).End;
}
