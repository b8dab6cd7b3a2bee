using System;
using System.Text;
using Hexad.Core;
using Hexad.Serving.Seam;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>
/// One call in a log. <paramref name="Amount"/> is why it is there: its duration in microseconds, or the size of its request or reply in
/// bytes. Its arguments are in one array, each with its length before it, as <see cref="ElementReader"/> reads them.
/// </summary>
public readonly record struct LoggedCall(long Id, long UnixSeconds, long Amount, int ArgumentCount, byte[] Arguments, Endpoint Peer,
    byte[] Name)
{
    /// <summary>Whether it came from the primary of this node.</summary>
    public bool IsReplicated { get; init; }

    /// <summary>Whether Hexad has made it: a node, the service of a machine, or a command such as <c>hexad status</c>.</summary>
    public bool IsInternal { get; init; }
}

/// <summary>
/// The latest calls that were slow, or had a large request or reply, in a ring. There may be millions, so a call needs only one small
/// object besides its entry in the ring. It shares the address and name of its connection.
/// </summary>
public sealed class CommandLog(NodeState node, ServingModule serving)
{
    private readonly ElementBuffer _arguments = new();
    private LoggedCall[] _ring = [];
    private int _oldest;
    private long _nextId;
    private long _maxCount;

    /// <summary>Number of calls.</summary>
    public int Count { get; private set; }

    /// <summary>Number of those that came from the primary of this node.</summary>
    public int ReplicatedCount { get; private set; }

    /// <summary>The call that is <paramref name="index"/> calls before the latest.</summary>
    public LoggedCall Latest(int index) => _ring[PositionOf(Count - 1 - index)];

    /// <summary>The id that the next call will get.</summary>
    public long NextId => _nextId;

    /// <summary>Names the client of the calls in a range of ids, as far as they are still there and have none.</summary>
    public void SetClient(long firstId, long endId, Endpoint peer, byte[] name)
    {
        long oldestId = _nextId - Count;
        for (long id = Math.Max(firstId, oldestId); id < endId; id++)
        {
            ref LoggedCall call = ref _ring[PositionOf((int)(id - oldestId))];
            if (call.Peer == default) call = call with { Peer = peer, Name = name };
        }
    }

    /// <summary>Forgets all calls; the numbers go on.</summary>
    public void Clear()
    {
        _ring = [];
        _oldest = Count = ReplicatedCount = 0;
    }

    /// <summary>Adds a call.</summary>
    public void Add(Session session, in Arguments call, ulong hidden, long amount)
    {
        if (_maxCount == 0) return;
        if (Count == _maxCount) RemoveOldest();
        if (Count == _ring.Length) Grow();
        _arguments.Clear();
        int kept = AddTrimmed(call, hidden);
        Session client = serving.Dispatcher.ClientOf(session);
        _ring[PositionOf(Count++)] = new LoggedCall(
            _nextId++, node.Now.Wall.Value / 1000, amount, kept, _arguments.Bytes.ToArray(), client.Link?.Remote ?? default,
                client.Name)
        {
            IsReplicated = (client.Flags & SessionFlags.Primary) != 0,
            IsInternal = client.IsOfNode || serving.Sessions.MayBeMachineTool(client),
        };
        if (Latest(0).IsReplicated) ReplicatedCount++;
    }

    /// <summary>Keeps at most this many calls from now on.</summary>
    public void Limit(long maxCount)
    {
        _maxCount = maxCount;
        while (Count > maxCount) RemoveOldest();
    }

    /// <summary>Whether the argument at an index is a secret, according to the bits of <paramref name="hidden"/>.</summary>
    internal static bool IsHidden(ulong hidden, int index) => (hidden & HiddenBit(index)) != 0;

    /// <summary>The bit that marks an argument as secret. All from the 64th on share the last bit.</summary>
    internal static ulong HiddenBit(int index) => 1UL << Math.Min(index, 63);

    private int AddTrimmed(in Arguments call, ulong hidden)
    {
        int kept = Math.Min(call.Count, node.Options.SlowlogMaxArguments), maxBytes = node.Options.SlowlogMaxArgumentBytes;
        for (int i = 0; i < kept; i++)
        {
            ReadOnlySpan<byte> argument = call[i];
            if (kept != call.Count && i == kept - 1)
                _arguments.Add(Encoding.ASCII.GetBytes($"... ({call.Count - kept + 1} more arguments)"));
            else if (IsHidden(hidden, i)) _arguments.Add("(redacted)"u8);
            else if (argument.Length > maxBytes)
                _arguments.Add([.. argument[..maxBytes],
                    .. Encoding.ASCII.GetBytes($"... ({argument.Length - maxBytes} more bytes)")]);
            else _arguments.Add(argument);
        }

        return kept;
    }

    private int PositionOf(int index) => (int)(((long)_oldest + index) % _ring.Length);

    private void RemoveOldest()
    {
        if (_ring[_oldest].IsReplicated) ReplicatedCount--;
        _ring[_oldest] = default;
        _oldest = PositionOf(1);
        Count--;
    }

    private void Grow()
    {
        var larger = new LoggedCall[Math.Max(16, Math.Min(_ring.Length * 2L, Math.Min(_maxCount, Array.MaxLength)))];
        for (int i = 0; i < Count; i++) larger[i] = _ring[PositionOf(i)];
        _ring = larger;
        _oldest = 0;
    }
}
