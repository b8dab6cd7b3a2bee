using System;
using Hexad.ClusterTool;

namespace Hexad.Backup;

/// <summary>One of the ways to restore: all keys, those of a pattern, or only definitions.</summary>
internal interface IRestoreMethod : IDisposable
{
    /// <summary>The number of keys that this attempt has written.</summary>
    long WrittenCount { get; }

    /// <summary>Changes nothing in the cluster. Null after an error, which is printed.</summary>
    Plan? MakePlan();

    /// <summary>For a pause that has begun after the plan; false after an error, which is printed.</summary>
    bool IsPlanStillValid() => true;

    /// <summary>Prints the result of a plan that has begun.</summary>
    RestoreResult Conclude(bool areStepsDone);
}
