using System;
using System.Collections.Generic;

namespace Hexad.TransactionRules;

/// <summary>
/// Finishes the rounds of Commit requests that were under way when a term ended, so that a planned failover costs no client its replies.
/// It stores nothing and decides nothing: a replicated decision stays true, whoever sends it. The successor sends it too.
/// </summary>
public sealed class FormerCoordinator(Action<Request> send, Action<Request, Response> respond)
{
    private readonly Dictionary<PartId, OpenPart> _parts = [];

    internal bool IsIdle => _parts.Count == 0;

    /// <summary>Follows <see cref="IShardLinks.AwaitReplication"/> of an earlier term.</summary>
    public void Replicated(PartId id, bool hasPassed)
    {
        if (!_parts.TryGetValue(id, out OpenPart? part)) return;
        if (hasPassed) Coordinator.SendCommits(part, send);
        else End(part);
    }

    /// <summary>A request of an earlier term, or one of its own, has its response.</summary>
    public void Responded(Request request, Response response)
    {
        if (request.Verb != Verb.Commit || !_parts.TryGetValue(request.Id with { Slot = request.FromSlot }, out OpenPart? part)) return;
        Coordinator.TakeYes(part, request, response);
        if (--part.CommitsUnderWay == 0) End(part);
    }

    /// <summary>Its clients learn that their outcome is unknown.</summary>
    public void GiveUp()
    {
        foreach (OpenPart part in (OpenPart[])[.. _parts.Values]) End(part);
    }

    internal OpenPart? Find(PartId id) => _parts.GetValueOrDefault(id);

    /// <summary>Takes a decided part whose client waits. Between two rounds, there is nothing to finish.</summary>
    internal void Adopt(OpenPart part)
    {
        if (part.Due == OpenPart.Never) _parts[part.Id] = part;
        else End(part);
    }

    private void End(OpenPart part)
    {
        _parts.Remove(part.Id);
        respond(part.Request!, Coordinator.OutcomeOf(part));
    }
}
