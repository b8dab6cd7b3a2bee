using System.Collections.Generic;

namespace Hexad.Backup;

/// <summary>What the pause of a verb and that of the cluster tool have in common.</summary>
public static class RestorePause
{
    /// <summary>The name of its step.</summary>
    public const string Action = "pause-clients";

    /// <summary>Celery and RQ record a job with further commands after the pop, and drop it if those time out.</summary>
    public const int RecordingMs = 1000;

    public static string TextFor(IReadOnlyList<string> patterns) =>
        $"Pause {(patterns.Count > 0 ? "the calls on these keys" : "applications")} until the restore is complete";
}
