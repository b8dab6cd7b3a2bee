using System;
using System.Linq;
using Hexad.Client;

namespace Hexad.Machines;

/// <summary>The ports of a container that has no machine yet: it answers its peers, and the probe that asks whether it lives.</summary>
internal sealed class WaitingPorts : IDisposable
{
    private readonly string _certificateFile = Files.CreateTemporary();
    private readonly RequestListener? _peers;
    private readonly ProbeRelay? _probes;

    /// <param name="settings">The address and the ports.</param>
    /// <param name="describe">Returns the reply to PEER, for a nonce.</param>
    public WaitingPorts(MachineSettings settings, Func<string, string[]> describe)
    {
        try
        {
            // Nobody verifies this certificate. The answers are signed with the join key.
            DateTimeOffset now = Ambient.Time.GetUtcNow();
            Files.WriteAllText(_certificateFile, CertificateAuthority.Create(now).Issue([settings.Address], now));
            var tls = new TlsFiles(_certificateFile, _certificateFile, _certificateFile);
            _peers = new RequestListener(settings.ServiceAt(settings.Address), tls, request => Answer(request, describe));
            _probes = new ProbeRelay(settings, isInContainer: true);
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            Dispose();
            throw new MachineException($"Cannot listen on the ports {settings.ServiceAt(settings.Address).Port} and "
                + $"{settings.MetricsPort} of {settings.Address}: {e.Message}.");
        }
    }

    public void Dispose()
    {
        _probes?.Dispose();
        _peers?.Dispose();
        Files.Delete(_certificateFile);
    }

    private static Reply Answer(string[] request, Func<string, string[]> describe)
    {
        try
        {
            return request is not [PeerProtocol.Peer, var nonce] ? Reply.Scalar(ReplyKind.Error, "This container is in no cluster.")
                : Reply.Aggregate(ReplyKind.Array, [.. describe(nonce).Select(static text => Reply.Scalar(ReplyKind.Bulk, text))]);
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            return Reply.Scalar(ReplyKind.Error, e.Message);
        }
    }
}
