using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>The cluster tool's <c>promote</c>. It knows no regions, so it finds the other side at the address that this one has.</summary>
public sealed class ToolPromotion(ClusterRequest request, ClusterLog log)
{
    private ReopeningGuard? _guard;
    private LastWrite? _lastWrite;

    /// <summary>Runs the command; returns the exit code.</summary>
    public int Run(Endpoint endpoint) => new PromoteCommand(request, log) { Review = Review, BeforeOpening = BeforeOpening }.Run(endpoint);

    private bool Review(Side side, StandbyStatus status, Decision opening)
    {
        if (opening is Step { Action: "unseal" })
        {
            _guard = new ReopeningGuard(side, status, request, log);
            return _guard.Passes();
        }

        // An incomplete copy would never reach the last write. A machine's login goes only where a command line could send it too.
        if (status is { IsStandby: true, Stamp: > 0 } && request is { Fence: not false, SkipsCatchUp: false }
            && Endpoint.TryParse(status.Source, out Endpoint source)
            && request.Credentials.Machine?.Covers([side.Endpoint, source]) != false)
            _lastWrite = new LastWrite(side, source, request, log);
        return !status.IsStandby || CatchUpGuard.Passes(MachineVerbs.Promote, request, log);
    }

    private bool BeforeOpening()
    {
        if (_lastWrite?.Await() is not { } refusal) return _guard?.EndSwitches() != false;
        log.Fail(refusal);
        return false;
    }
}
