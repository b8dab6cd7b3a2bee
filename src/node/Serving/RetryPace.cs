using System;
using Hexad.Core;
using Hexad.Serving.Seam;

namespace Hexad.Serving;

/// <summary>
/// Spaces the connections to a peer that refuses each after its TLS handshake, as one does that is not ready yet. The slower the machines,
/// the longer the pause, so that retries leave them time to get ready.
/// </summary>
public static class RetryPace
{
    private const int PauseFactor = 3, MaxPauseMs = 3_000;

    /// <summary>The least pause before another attempt, for a link that has just opened.</summary>
    public static long PauseMs(Link link, MonotonicMs dialedAt, MonotonicMs now) =>
        link.UsesTls ? Math.Min((now - dialedAt) * PauseFactor, MaxPauseMs) : 0;
}
