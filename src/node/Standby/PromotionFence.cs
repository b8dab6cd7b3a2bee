using Hexad.ChangeLog;
using Hexad.ChangeRules;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Standby;

/// <summary>A promoted primary asks its former source to refuse writes, again and again until that has agreed.</summary>
internal sealed class PromotionFence(NodeState node, ServingModule serving, ShardStore store)
{
    private Transition? _askedFor;
    private SourceLink? _link;

    public MonotonicMs NextWake => _link?.NextWake ?? new MonotonicMs(long.MaxValue);

    /// <summary>Why the last attempt has failed; empty if none has.</summary>
    public string Problem => _link?.Problem?.Text ?? "";

    public void Tick()
    {
        Transition? due = store.State.LastTransition is { Fence: not null } last && store.Rules is not null ? last : null;
        if (due != _askedFor)
        {
            _link?.Dispose();
            (_askedFor, _link) = (due, due is null ? null : Ask(due.Source!, due.Fence!));
        }

        _link?.Tick();
        if (_link is { IsBusy: false } && store.MayWrite) store.Rules!.SetFence(null);
    }

    private SourceLink Ask(StandbySource source, StandbySource successor)
    {
        var link = new SourceLink(node, serving, new Endpoint(source.Host, source.Port), static _ => { });
        link.Fence(successor, () => node.Host.Log(LogLevel.Warning, $"The former source {link.Address} refuses writes now."));
        return link;
    }
}
