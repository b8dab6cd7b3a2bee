using System;
using System.Linq;

namespace Hexad.ClusterTool;

/// <summary>How some work has ended. It has no error if it has succeeded, or has stopped without one.</summary>
public sealed record WorkResult(int ExitCode, ClusterError? Error)
{
    /// <summary>
    /// Runs steps that the service shares with the cluster tool. Those add each error to a report, and may go on after it.
    /// The error of a failure is the last one, with the earlier ones of this work as its causes.
    /// </summary>
    public static WorkResult Of(ClusterReport report, Func<int> work)
    {
        int earlierCount = report.Errors.Count, exitCode = work();
        if (exitCode == 0) return new WorkResult(exitCode, null);
        ClusterError? last = null;
        foreach (ClusterError error in report.Errors.Skip(earlierCount).DistinctBy(static it => it.Message))
            last = error with { Cause = last };
        return new WorkResult(exitCode, last);
    }

    /// <summary>Takes its errors out of the report, because the work is tried again.</summary>
    public void WithdrawFrom(ClusterReport report)
    {
        for (ClusterError? error = Error; error is not null; error = error.Cause)
            report.Errors.RemoveAll(reported => reported.Message == error.Message);
    }
}
