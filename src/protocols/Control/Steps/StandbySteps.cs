using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>The steps of <c>standby</c>, <c>switch</c> and <c>promote</c>. The nodes store each order, and it can be repeated.</summary>
public static class StandbySteps
{
    /// <summary>As the last argument of an order, it stands for the stamp that the order before it has returned.</summary>
    public const string LastStamp = "STAMP";

    /// <summary><paramref name="how"/> follows the address, as REPLACE does.</summary>
    public static Order Follow(string side, string source, params string[] how) => For(side, ["FOLLOW", .. HostAndPort(source), .. how]);

    /// <summary>What is left of a switch. <paramref name="via"/> is the address at which the old side reaches the new one.</summary>
    public static List<Step> Switch(SwitchStage stage, SwitchSide from, SwitchSide to, string via)
    {
        // The new log gets the limits that the standby has last heard of its source, so it asks once more.
        Order[] refresh = stage == SwitchStage.Begin ? [Follow(to.Address, to.Status.Source)] : [];
        List<Step> steps =
        [
            new("seal", $"Let {from.Address} finish its transactions, and refuse writes",
                [.. refresh, For(from.Address, ["SEAL", "FOR", .. HostAndPort(via), $"{to.Status.Id ?? 0}"])])
            {
                Facts = [("node", from.Address)],
            },
            new("promote", $"Let {to.Address} apply all changes, and accept writes", For(to.Address, "PROMOTE", "ATLEAST", LastStamp))
            {
                Facts = [("node", to.Address)],
            },
            new("follow", $"Let {from.Address} follow {via}, without a copy", Follow(from.Address, via, "AFTER", LastStamp))
            {
                Facts = [("node", from.Address), ("source", via)],
            },
        ];
        return stage switch { SwitchStage.Done => [], SwitchStage.Follow => steps[2..], _ => steps };
    }

    /// <summary>The step that makes a side accept writes. Only slots without a copy need <paramref name="acceptsLoss"/>.</summary>
    public static Decision Open(string side, StandbyStatus status, bool acceptsLoss, CommandText commands)
    {
        if (status.State is StandbyState.None or StandbyState.Promoted) return new Done(commands.Role(side, status));
        // If a shard is a standby, the interrupted command has been a promotion, or the last step of a switch.
        if (status.IsSealed || status is { State: StandbyState.Mixed, CopiedSlots: 0, Behind: [] })
        {
            return new Step("unseal", $"Give the switch up, and let {side} accept writes", For(side, "UNSEAL"))
            {
                Warnings = [status.IsSuperseded ? $"[WARNING] {status.Successor} accepts writes. Unless that is lost, both sides will."
                    : "[WARNING] The switch may have opened the other side already. Unless that is lost, run switch again instead."],
            };
        }

        if (!acceptsLoss && status.Behind.Any(static slots => slots.Stamp == 0))
            return new Refused($"{commands.Loss(status)} {string.Join(' ', Gaps(status, commands))}");

        bool isForced = status.Behind.Count > 0 || status.Cause == "diverged";
        return new Step("promote", $"Let {side} stop following, and accept writes",
            For(side, isForced ? ["PROMOTE", "FORCE"] : ["PROMOTE"]))
        {
            Warnings = [.. Gaps(status, commands).Concat(Troubles(side, status, commands)).Select(static text => $"[WARNING] {text}")],
        };
    }

    /// <summary><paramref name="via"/> is the address of the promoted side that the seal will name.</summary>
    public static Step Fence(string side, StandbyStatus status, string via) =>
        new("fence", $"Let {status.Source} refuse writes, as soon as {side} reaches it", For(side, ["FENCE", .. HostAndPort(via)]));

    private static Order For(string side, params string[] arguments) => new(side, arguments) { Kind = OrderKind.Standby };

    private static string[] HostAndPort(string address) =>
        address.LastIndexOf(':') is >= 0 and var colon ? [address[..colon].Trim('[', ']'), address[(colon + 1)..]] : [address, ""];

    private static IEnumerable<string> Gaps(StandbyStatus status, CommandText commands)
    {
        foreach ((string slots, long stamp) in status.Behind)
        {
            yield return stamp == 0 ? $"The slots {slots} have no complete copy, so any of their keys may be missing or outdated."
                : $"The slots {slots} have the writes up to {commands.Time(stamp)}, which is "
                    + $"{StandbyText.Seconds(status.NewestStamp - stamp)} before the newest.";
        }

        if (status.Behind.Count > 0) yield return "Transactions across these and other slots can be partial.";
    }

    private static IEnumerable<string> Troubles(string side, StandbyStatus status, CommandText commands)
    {
        if (status.Cause == "diverged") yield return $"Its data differs from that of its source: {status.Detail}";
        if (status.Cause == "disk")
            yield return "A shard cannot write to its disk, and the promotion needs that. Free or enlarge the disk first.";
        yield return status.LagMs is null
            ? "The source may be alive, and only cut off. Keep all clients away from it: it accepts writes until it is sealed."
            : "The source still answers, and will go on accepting writes until it is sealed. To change the roles without loss: "
                + commands.Tool($"switch {commands.Word(status.Source)} {side}");
    }
}
