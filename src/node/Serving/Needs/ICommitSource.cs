namespace Hexad.Serving;

/// <summary>A place that writes have to reach before output that may depend on them leaves.</summary>
public interface ICommitSource
{
    /// <summary>The position after the last write.</summary>
    long End { get; }

    /// <summary>The position up to which writes have reached it.</summary>
    long Safe { get; }

    /// <summary>Whether output has to wait for it now.</summary>
    bool IsBehind { get; }

    /// <summary>Whether further writes have to wait for a sync that is under way.</summary>
    bool IsSyncing { get; }

    /// <summary>Whether a commit that needs this node covers only writes that have reached it.</summary>
    bool HasAllCommitted { get; }
}
