using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.Web;

/// <summary>What the dashboard knows of another node.</summary>
public interface IPeerReport
{
    /// <summary>The latest report; null if there is none yet.</summary>
    string? Json { get; }

    /// <summary>When that has come.</summary>
    MonotonicMs ReceivedAt { get; }

    /// <summary>Why there is no newer report.</summary>
    PeerFault Fault { get; }

    /// <summary>Asks for another report, if the last one has come.</summary>
    void Ask();

    /// <summary>Asks no more.</summary>
    void Close();
}

/// <summary>The report of a node that takes calls.</summary>
internal sealed class CalledReport(NodeState node, ReportCalls calls, ClusterNode peer) : IPeerReport
{
    private PendingRpc? _open;

    public string? Json { get; private set; }

    public MonotonicMs ReceivedAt { get; private set; }

    public PeerFault Fault { get; private set; } = PeerFault.None;

    public void Ask() => _open ??= calls.Ask(peer, new PeerQuestion(null, ["CLUSTER", "REPORT"], Take));

    public void Close() => _open?.Cancel();

    private void Take(ReportAnswer answer)
    {
        _open = null;
        if (answer.Json is null) Fault = PeerFault.Of(answer.Fault, answer.Error);
        else if (ReceivedReport.Read(answer.Json) is { } json) (Json, ReceivedAt, Fault) = (json, node.Now.Monotonic, PeerFault.None);
        else Fault = ReceivedReport.Unreadable;
    }
}
