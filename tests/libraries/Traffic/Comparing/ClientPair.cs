using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;

namespace Hexad.Traffic.Comparing;

/// <summary>A client of primary-port and one of the reference, which must get the same replies to the same requests.</summary>
internal sealed class ClientPair(string name, Connection ours, Connection reference, Action<string> tell)
{
    private const int ToldRequests = 4;

    private readonly List<Request> _sent = [];

    public string Name => name;

    public Connection Ours => ours;

    public Connection Reference => reference;

    public Connection[] Both => [ours, reference];

    public static void Compare(Request request, Reply expected, Reply actual)
    {
        // The owner of a slot may delete a user before the client's node does. That node then knows no outcome, and says so as it closes.
        if (expected == Connection.Closed && Exchange.IsUncommitted(actual)) return;
        if (!AreAlike(expected, actual)) throw new DifferenceException($"{request} gets {actual}, and on one server {expected}");
    }

    public void Send(params Request[] requests)
    {
        tell($"{name} at {ours.Address}: {string.Join(" | ", requests.Take(ToldRequests))}"
            + (requests.Length > ToldRequests ? $" and {requests.Length - ToldRequests} more" : ""));
        SendUntold(requests);
    }

    /// <summary>The same without a line in the story.</summary>
    public void SendUntold(Request[] requests)
    {
        _sent.AddRange(requests);
        foreach (Connection each in Both) each.Send(requests);
    }

    /// <summary>Sends a request that may wait, and returns when both servers have begun to read it.</summary>
    public async Task Begin(Request request)
    {
        Send(Request.Of("PING"), request);
        foreach (Connection each in Both) await each.AwaitAllBut(1);
    }

    /// <summary>Waits for all replies, and compares them.</summary>
    public async Task Finish()
    {
        foreach ((Request request, Reply expected, Reply actual) in _sent.Zip(await reference.Take(), await ours.Take()))
            Compare(request, expected, actual);
        _sent.Clear();
    }

    public Task Run(params Request[] requests)
    {
        Send(requests);
        return Finish();
    }

    public Task Run(string line) => Run(Request.Of(line));

    public void Close() => Array.ForEach(Both, static each => each.Close());

    private static bool AreAlike(Reply one, Reply other) => one.Sign == other.Sign && one.Sign switch
    {
        '-' => one.Code == other.Code,
        '*' => one.Elements.Length == other.Elements.Length && one.Elements.Zip(other.Elements, AreAlike).All(static isAlike => isAlike),
        _ => one.Text == other.Text,
    };
}
