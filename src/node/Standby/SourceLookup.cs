// Some clients ask only the first sentinel that answers, so with standby-names-source each node of a standby keeps asking its source for
// the primary. An answer expires soon: a sentinel that names none lets other clients try the next, and one that names a dead one does not.
using System;
using System.Linq;

using Hexad.ChangeLog;
using Hexad.ChangeRules;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Standby;

/// <summary>Keeps <see cref="NodeState.SourcePrimary"/> current. A sealed cluster asks its successor.</summary>
internal sealed class SourceLookup(NodeState node, ServingModule serving)
{
    private const int AskEveryMs = 500, ValidMs = 2_000, PatienceMs = 5_000;

    private Source? _source;
    private Endpoint[] _addresses = [];
    private SourceLink? _link;
    private MonotonicMs _lookAt, _askedAt, _heardAt;

    public MonotonicMs NextWake => new(_link is null ? long.MaxValue : Math.Min(_lookAt.Value, _link.NextWake.Value));

    public void Tick(Transition role)
    {
        Source? source = SourceOf(role);
        if (source != _source)
        {
            (_source, node.SourcePrimary) = (source, null);
            _addresses = source is { } known ? [known.Address] : [];
            Connect(source?.Address);
        }

        _link?.Tick();
        if (_link is null || node.Now.Monotonic < _lookAt) return;
        _lookAt = node.Now.Monotonic + AskEveryMs;
        if (node.Now.Monotonic - _heardAt >= ValidMs) node.SourcePrimary = null;
        bool hasFailed = _link.IsBusy ? _link.Problem is not null || node.Now.Monotonic - _askedAt >= PatienceMs : _heardAt < _askedAt;
        if (hasFailed) Connect(_addresses[(Array.IndexOf(_addresses, _link.Address) + 1) % _addresses.Length]);
        else if (!_link.IsBusy) Ask(_link);
    }

    private Source? SourceOf(Transition role) =>
        node is { ClusterRefusesWrites: true, Options: { StandbyNamesSource: true, SentinelPort: > 0 } }
        && role.Source is { } other && (role.Role.IsStandby() || role.Role.IsSealed())
            ? new Source(new Endpoint(other.Host, other.Port), role.Role.IsStandby() ? other.Identity : null) : null;

    private void Connect(Endpoint? address)
    {
        _link?.Dispose();
        _link = address is { } at ? new SourceLink(node, serving, at, static _ => { }) : null;
        if (_link is not null) Ask(_link);
    }

    private void Ask(SourceLink link)
    {
        _askedAt = node.Now.Monotonic;
        link.Describe(SlotRanges.Empty, Take);
    }

    private void Take(SourceDescription description)
    {
        (Endpoint first, long? identity) = _source!.Value;
        // Another cluster may have got the address.
        if (identity is not null && description.Identity != identity) return;
        (_heardAt, node.SourcePrimary) = (node.Now.Monotonic, description.IsStandby ? null : description.Referral?.Primary);
        if (description.Referral is { } referral)
            _addresses = [.. referral.Hosts.Select(host => first with { Address = host }).Prepend(first).Distinct()];
    }

    private readonly record struct Source(Endpoint Address, long? Identity);
}
