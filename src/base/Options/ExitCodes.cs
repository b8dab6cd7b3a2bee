namespace Hexad.Options;

/// <summary>The exit codes of a node that its supervisor tells from other failures, which have the code 1.</summary>
public static class ExitCodes
{
    /// <summary>nodes.conf or the records of durable shards are damaged or lost. Not with <c>damaged-files exit</c>.</summary>
    public const int DamagedIdentity = 3;

    /// <summary>The data is intact, and needs other options or another release. Not with <c>damaged-files exit</c>.</summary>
    public const int UnfitData = 4;
}
