// One change of the shared settings, at the node of its client. It goes on if the client leaves.
//
//   read the document ─▶ plan ─▶ all nodes check the result ─▶ compare-and-set ─▶ all nodes store it ─▶ OK
//          ▲───────────────────────────── another change came first ──┘
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Options;

namespace Hexad.SharedFacts;

/// <summary>Adds the entries that a command changes in a document. Returns an error for the client, or null.</summary>
internal delegate string? SettingsPlan(SharedDocument document, Dictionary<string, string?> values);

/// <summary><paramref name="done"/> gets an error, or null when no node can start without the change any more.</summary>
internal sealed class SettingsChange(
    CallsModule calls, Amendments amendments, NodeCopy copy, SettingsPlan plan, UserAudit audit, NodeAdvice advice, Action<string?> done)
{
    private const int MaxAttempts = 64, MaxNamedNodes = 8;

    private readonly List<RpcResponse> _stores = [];
    private int _attempts;

    private IEnumerable<ClusterNode> Answering => calls.Members().Where(static node => !node.IsMissing);

    public void Begin() => amendments.Send(new Amendment(), read => Check(read.Document), done);

    private void Check(SharedDocument present)
    {
        var amendment = new Amendment { IfValues = { [SettingEntries.Revision] = present[SettingEntries.Revision] } };
        if ((++_attempts > MaxAttempts ? "TRYAGAIN Other changes keep coming first" : plan(present, amendment.Values)) is { } error)
        {
            done(error);
            return;
        }

        SharedDocument planned = present.With(amendment.Values);
        if (!SettingEntries.AreShared(planned)) Commit(present, amendment);
        else if (DocumentShares.WhyTooLarge(present, planned) is { } tooLarge) done(tooLarge);
        else if (WhyTooRecent(present, planned) is { } refusal) done($"ERR Nothing was changed. {refusal}");
        else
        {
            // Also if no entry changes: a node may have a value of its own, from CLUSTER SETTINGS LOCAL.
            amendment.Values[SettingEntries.Revision] = $"{present.Version}@{calls.Myself.Id}";
            calls.AskEach(Answering, new RpcRequest(NodeSettings.CheckTopic, planned.Encode()), checks =>
            {
                if (WhyUnconfirmed(planned, checks) is { } reason) done($"ERR Nothing was changed. {reason}");
                else Commit(present, amendment);
            });
        }
    }

    // An older node would pass the check, since it ignores the options that it lacks. Going back to the default is always allowed.
    private string? WhyTooRecent(SharedDocument present, SharedDocument planned)
    {
        bool IsSwitchedOn(OptionRow row) => planned[SettingEntries.Option + row.Name] is { } value && value != row.DefaultText
            && value != present[SettingEntries.Option + row.Name];
        if (RecentOptions.Rows.FirstOrDefault(IsSwitchedOn) is not { } option) return null;
        string[] older =
            [.. calls.Members().Where(static node => !node.HasVersion09Features).Take(MaxNamedNodes).Select(CallErrors.NameOf)];
        return older.Length == 0 ? null : $"{option.Name} needs a release after {RecentOptions.LastRelease} on every node. "
            + $"First upgrade these, or start them if they are down: {string.Join(", ", older)}";
    }

    private void Commit(SharedDocument present, Amendment amendment) => amendments.Send(amendment, result =>
    {
        if (!result.HasFitted)
        {
            Check(result.Document);
            return;
        }

        audit.Committed(present, amendment.Values);
        Spread(result.Document);
    }, error =>
    {
        audit.InDoubt(present, amendment.Values);
        done(error);
    });

    // A node that returns meanwhile may have compared its version before the others had this one, so it gets a round of its own.
    private void Spread(SharedDocument document)
    {
        ClusterNode[] left = [.. Answering.Except(_stores.Select(static response => response.Node!))];
        if (left.Length == 0)
        {
            done(SettingEntries.AreShared(document) && WhyUnconfirmed(document, _stores) is { } reason
                ? $"TRYAGAIN The change is in effect, but a node could start without it. {reason}" : null);
            return;
        }

        copy.Spread(document, left, responses =>
        {
            _stores.AddRange(responses);
            Spread(document);
        });
    }

    private string? WhyUnconfirmed(SharedDocument document, List<RpcResponse> responses)
    {
        if (responses.Find(it => it.Fault == CallFault.Error || (it.Error is not null && calls.IsDeniedBy(it.Node!))) is { } failed)
        {
            return $"{CallErrors.NameOf(failed.Node!)} refuses: "
                + (failed.Node!.IsHexad ? failed.Error : "it is another server");
        }

        HashSet<NodeId> confirmed = [.. responses.Where(static it => it.Error is null).Select(static it => it.Node!.Id)];
        if (Holders.Of(document).Confirm(confirmed, calls.Members().Select(static node => node.Id))) return null;
        string[] silent = [.. calls.Members().Where(node => !confirmed.Contains(node.Id)).Take(MaxNamedNodes).Select(CallErrors.NameOf)];
        return silent.Length == 0 ? "Nodes have just joined or left. Try again in a few seconds"
            : $"Most machines must store it, and each node that is new to shared settings. No response from {string.Join(", ", silent)}. "
                + $"Start these, or take lost ones out of the cluster with {advice.RemoveLost}";
    }
}
