using System.Collections.Generic;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Transfer;

/// <summary>A server of the source that may take writes after the cut-over.</summary>
/// <param name="Server">Its address.</param>
/// <param name="Text">The reason, and what to do about it.</param>
/// <param name="NeedsRestart">Whether it refuses writes until it is restarted.</param>
internal sealed record FenceGap(Endpoint Server, string Text, bool NeedsRestart = false);

/// <summary>
/// The gaps that the operator has accepted, in all attempts of a cut-over. Many servers have no configuration file, so that gap has an
/// option which accepts no other loss.
/// </summary>
internal sealed class FenceConsent(ClusterRequest request, ClusterLog log)
{
    private readonly List<FenceGap> _named = [];

    /// <summary>Whether <see cref="Require"/> has passed for this gap, or a wider one of its server.</summary>
    public bool HasNamed(FenceGap gap) => _named.Exists(it => it.Server == gap.Server && (gap.NeedsRestart || !it.NeedsRestart));

    /// <summary>Before any change: names the new ones, and throws unless they are accepted.</summary>
    public void Require(IEnumerable<FenceGap> gaps)
    {
        FenceGap[] further = [.. gaps.Where(gap => !HasNamed(gap))];
        if (TransferLosses.RefusalOf(request, log, LossesOf(further)) is { } refusal) throw new ImportException(refusal);
        _named.AddRange(further);
    }

    /// <summary>After the cluster has opened: those that nobody has accepted.</summary>
    public Loss[] Unaccepted(IEnumerable<FenceGap> gaps) =>
        [.. LossesOf(gaps.Where(gap => !HasNamed(gap))).Where(static loss => !loss.IsAccepted)];

    // The service hands only one loss to the terminal, so that names all servers.
    private Loss[] LossesOf(IEnumerable<FenceGap> gaps) =>
    [
        .. gaps.GroupBy(static gap => gap.NeedsRestart, (needsRestart, alike) => log.Loss(LossCode.SourceStaysOpen,
            string.Join(' ', alike.Select(static gap => gap.Text)), needsRestart ? "force" : "accept-loss",
            request.AcceptLoss || (needsRestart && request.Import.IsForced))),
    ];
}
