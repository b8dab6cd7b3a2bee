using Hexad.Core;
using Hexad.Serving;

namespace Hexad.Searching;

/// <summary>
/// The results that the running searches of a node have loaded. Beyond an eighth of the machine's memory, one search at a time goes on.
/// </summary>
public sealed class ResultMemory(ServingModule serving)
{
    private ShardJob? _finishing;

    public long Bytes { get; private set; }

    /// <summary>Whether a search may load more now.</summary>
    internal bool Admits(ShardJob job) => Bytes <= serving.Services.Propagation.AssuredBytes || (_finishing ??= job) == job;

    internal void Charge(long bytes) => Bytes += bytes;

    /// <summary>A search has ended, or starts again.</summary>
    internal void Release(ShardJob job, long bytes)
    {
        Bytes -= bytes;
        Invariant.That(Bytes >= 0);
        if (_finishing == job) _finishing = null;
    }
}
