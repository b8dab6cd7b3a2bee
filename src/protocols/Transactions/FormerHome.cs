using System;
using System.Collections.Generic;

namespace Hexad.TransactionRules;

/// <summary>
/// Finishes the rounds of telling that were under way when a term ended, so that a planned failover costs no client its replies. It stores
/// nothing and decides nothing: a decision that is committed stays true, whoever tells it. The successor tells it too.
/// </summary>
public sealed class FormerHome(Action<Request> send, Action<Request, Reply> answer)
{
    private readonly Dictionary<PartId, OpenPart> _parts = [];

    /// <summary>Follows <see cref="IShardLinks.AwaitCommit"/> of an earlier term.</summary>
    public void Committed(PartId id, bool hasPassed)
    {
        if (!_parts.TryGetValue(id, out OpenPart? part)) return;
        if (!hasPassed)
        {
            End(part);
            return;
        }

        part.Unanswered = part.Open.Count;
        foreach (int slot in part.Open) send(Home.News(part, Verb.Run, slot));
    }

    /// <summary>A request of an earlier term, or one of its own, has its reply.</summary>
    public void Answered(Request request, Reply reply)
    {
        if (request.Verb != Verb.Run || !_parts.TryGetValue(request.Id with { Slot = request.FromSlot }, out OpenPart? part)) return;
        Home.Note(part, request, reply);
        if (--part.Unanswered == 0) End(part);
    }

    /// <summary>Its clients learn that their outcome is unknown.</summary>
    public void GiveUp()
    {
        foreach (OpenPart part in (OpenPart[])[.. _parts.Values]) End(part);
    }

    /// <summary>Takes a decided part whose client waits. Between two rounds, there is nothing to finish.</summary>
    internal void Adopt(OpenPart part)
    {
        if (part.Due == OpenPart.Never) _parts[part.Id] = part;
        else End(part);
    }

    private void End(OpenPart part)
    {
        _parts.Remove(part.Id);
        answer(part.Request!, Home.OutcomeOf(part));
    }
}
