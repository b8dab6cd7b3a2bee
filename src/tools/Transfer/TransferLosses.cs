using System.Collections.Generic;
using Hexad.ClusterTool;

namespace Hexad.Transfer;

/// <summary>The <see cref="LossCheck"/> of imports and exports.</summary>
internal static class TransferLosses
{
    public static Loss Loss(this ClusterLog log, LossCode code, string description, string option, bool isAccepted) =>
        new(code, description, log.Option(option), isAccepted);

    /// <summary>Null if the command may go on. A dry run is a rehearsal, so it fails where a script would be refused.</summary>
    public static string? RefusalOf(ClusterRequest request, ClusterLog log, params IReadOnlyList<Loss> losses) =>
        new LossCheck(log, request.Yes || request.DryRun, isDryRun: false).RefusalOf(losses);
}
