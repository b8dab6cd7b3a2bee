using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.ChangeLog;
using Hexad.ChangeRules;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Engine.Tests.Cluster;
using Hexad.Options;
using Hexad.Serving.Seam;
using Xunit;

namespace Hexad.Engine.Tests.Changes;

/// <summary>A standalone node with a link to a source. It applies what the link brings as an ordinary client.</summary>
internal sealed class Follower
{
    public static readonly SlotRanges AllSlots = SlotRanges.Between(0, SlotIndex.Count - 1);

    private readonly NodeNet _net;
    private readonly NetClient _client;
    private SlotRanges _unfinished = SlotRanges.Empty;

    public Follower(NodeNet net, int sourcePort, Action<NodeOptions>? change = null)
    {
        _net = net;
        Host = net.Add(7200 + net.Hosts.Count, options =>
        {
            (options.ClusterEnabled, options.EnableDebugCommand) = (false, ProtectedAction.Yes);
            change?.Invoke(options);
        });
        net.Run(100);
        _client = Host.Connect();
        Link = new SourceLink(Host.Node.State, Host.Node.Serving, new Endpoint("127.0.0.1", sourcePort), Problems.Add);
        Tick();
    }

    public NetHost Host { get; }

    public SourceLink Link { get; }

    public List<SourceProblem> Problems { get; } = [];

    public List<CopyPiece> Pieces { get; } = [];

    /// <summary>The slots that the copy lacks.</summary>
    public SlotRanges Missing { get; private set; } = AllSlots;

    /// <summary>The complete slots, with the stamps of their copies in place of generations.</summary>
    public SlotRanges Stamps { get; private set; } = SlotRanges.Empty;

    public ChangePosition Position { get; set; }

    public static string TextOf(ReadOnlyMemory<byte> commands) => string.Join(' ',
        Encoding.Latin1.GetString(commands.Span).Split("\r\n").Where(static line => line is not ("" or ['*' or '$', ..])));

    public string Ask(string line) => NetScene.Await(_net, _client, line);

    /// <summary>Makes a request, and waits for its result.</summary>
    public T Await<T>(Action<Action<T>> request)
        where T : class
    {
        T? result = null;
        Host.Step(() => request(done => result = done));
        Assert.True(_net.RunUntil(() => result is not null, 60_000) >= 0, $"{Link.Problem}");
        return result!;
    }

    /// <summary>Makes a request, and waits until an attempt has failed.</summary>
    public SourceProblem AwaitProblem(Action request)
    {
        Problems.Clear();
        Host.Step(request);
        Assert.True(_net.RunUntil(() => Problems.Count > 0, 60_000) >= 0);
        Host.Step(Link.Cancel);
        return Problems[0];
    }

    public SourceDescription Describe(SlotRanges? slots = null) => Await<SourceDescription>(done => Link.Describe(slots ?? AllSlots, done));

    /// <summary>Pins the source, and will pull what it writes from now on.</summary>
    public Follower Pin()
    {
        SourceDescription source = Describe();
        (Link.Pin, Position) = (source.Pin, ChangePosition.EndOf(source.Stamp));
        _net.Run(2);
        return this;
    }

    public PulledPage Pull(SlotRanges? slots = null)
    {
        PulledPage page = Await<PulledPage>(done => Link.Pull(slots ?? AllSlots, Position, done));
        Position = page.End;
        return page;
    }

    /// <summary>All changes up to now.</summary>
    public List<PulledChange> PullAll(SlotRanges? slots = null)
    {
        List<PulledChange> changes = [];
        for (long now = Describe().Stamp; Position.NextStamp <= now;) changes.AddRange(Pull(slots).Changes);
        return changes;
    }

    public void CopyNext()
    {
        foreach (CopyPiece piece in Await<IReadOnlyList<CopyPiece>>(done => Link.Copy(Missing, done)))
        {
            if (piece.IsFirst) Empty(_unfinished);
            _unfinished = piece.IsLast ? SlotRanges.Empty : piece.Slots;
            Pieces.Add(piece);
            Apply(piece.Commands.ToArray());
            if (piece.IsLast) (Missing, Stamps) = (Missing.Without(piece.Slots), Stamps.With(piece.Slots.WithGeneration(piece.Stamp)));
        }
    }

    /// <summary>Completes the copy, and applies the changes of each slot above its stamp.</summary>
    public void CatchUp()
    {
        while (!Missing.IsEmpty) CopyNext();
        Position = ChangePosition.EndOf(Stamps.Ranges.Min(static range => range.Generation));
        foreach (PulledChange change in PullAll().Where(change => change.Position.Stamp > Stamps.GenerationOf(change.Position.Slot)))
            Apply([.. Encoding.ASCII.GetBytes($"SELECT {change.Database}\r\n"), .. change.Command.Span]);
    }

    private void Empty(SlotRanges slots)
    {
        foreach (string key in slots.IsEmpty ? [] : Ask("KEYS *").Split("\r\n").Where(static line => line is not ("" or ['*' or '$', ..])))
            if (slots.Has(ShardedCluster.SlotOf(key))) Ask($"DEL {key}");
    }

    private void Apply(byte[] commands)
    {
        _client.Send([.. commands, .. "ECHO applied\r\n"u8]);
        string replies = _client.ReadAll();
        Assert.True(_net.RunUntil(() => (replies += _client.ReadAll()).EndsWith("applied\r\n", StringComparison.Ordinal), 10_000) >= 0);
        Assert.DoesNotContain("\n-", "\n" + replies, StringComparison.Ordinal);
    }

    private void Tick()
    {
        if (Link.NextWake <= _net.Time.Monotonic) Host.Step(Link.Tick);
        _net.At(1, Tick);
    }
}
