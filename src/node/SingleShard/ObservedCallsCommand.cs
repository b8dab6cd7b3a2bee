using System.Linq;
using Hexad.Serving;

namespace Hexad.SingleShard;

/// <summary>CLUSTER SINGLE-SHARD CHECK CALLS and FORGET. Both first take in what earlier primaries have stored.</summary>
internal sealed class ObservedCallsCommand(Session session, ServingModule serving, IObservationStore store)
{
    private ObservedCalls Calls => serving.ShardObserver!.Calls;

    public void Check()
    {
        session.Wait();
        store.Synchronize(error => session.EndWait(reply =>
        {
            if (error is null) reply.Bulk(Report());
            else reply.Error(error);
        }));
    }

    /// <summary>Without a name, the shard begins to watch anew.</summary>
    public void Forget(string? name)
    {
        session.Wait();
        store.Synchronize(error =>
        {
            if (error is null && !Calls.Forget(name) && name is not null)
                error = "ERR No call is listed under this name, or only together with unnamed ones. Without a name, FORGET forgets all";
            if (error is null && name is null) store.BeginAnew();
            if (error is null) store.Synchronize(End);
            else End(error);
        });
    }

    private void End(string? error) => session.EndWait(reply =>
    {
        if (error is null) reply.Ok();
        else reply.Error(error);
    });

    private string Report()
    {
        var text = new InfoText { Reader = session.User };
        text.Line("watched_ms", store.WatchedMs);
        text.Line("stored", store.IsDurable);
        Session? direct = ConversionCheck.ClientsOfOrdinaryPort(serving)
            .FirstOrDefault(client => !client.SeesCluster && client.User?.Name != (serving.Sessions.ManagementUser ?? ""));
        if (direct is not null) text.Line("client_of_ordinary_port", $"{direct.Link!.Remote}");
        CallReport.AddTo(text, Calls, serving.State);
        return text.ToString();
    }
}
