using Hexad.Calls;
using Hexad.ChangeLog;
using Hexad.ChangeRules;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Standby;

namespace Hexad.SharedFacts;

/// <summary>In a standby, the primary of slot 0 reports its <see cref="Grants"/> to the source, which has no way to ask for them.</summary>
internal sealed class GrantReporter(NodeState node, ServingModule serving, CallsModule calls, StandbyModule standby, Grants grants)
{
    private const int RepeatMs = 5_000, RetryMs = 500;

    private SourceLink? _link;
    private string? _sent;
    private MonotonicMs _sendAt;

    public void Upkeep()
    {
        StandbySource? source = standby.Role.Role.IsStandby() && calls.OwnerOf(0) is { IsMyself: true } ? standby.Role.Source : null;
        Endpoint address = source is null ? Endpoint.None : new Endpoint(source.Host, source.Port);
        if (_link is not null && _link.Address != address)
        {
            _link.Dispose();
            (_link, _sent) = (null, null);
        }

        if (source is null) return;
        _link ??= new SourceLink(node, serving, address, static _ => { });
        if (grants.List != _sent || (!_link.IsBusy && node.Now.Monotonic >= _sendAt))
        {
            _sent = grants.List;
            _link.ReportGrants(SourceLink.NameOf(source), _sent.Length <= Grants.MaxLength ? _sent : "too-many",
                isStored => _sendAt = node.Now.Monotonic + (isStored ? RepeatMs : RetryMs));
        }

        _link.Tick();
    }
}
