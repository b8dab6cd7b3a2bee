using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Commands.Tests;
using Hexad.Core;
using Hexad.Options;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Engine.Tests.Cluster;

/// <summary>Several production nodes in one process: virtual time, links in memory, a disk each. Deterministic.</summary>
public sealed class NodeNet
{
    private readonly PriorityQueue<Action, (long At, long Order)> _events = new();
    private long _order;

    public List<NetHost> Hosts { get; } = [];

    /// <summary>Ports that somebody else listens on.</summary>
    public HashSet<int> TakenPorts { get; } = [];
    public long NowMs { get; private set; } = 1_000_000;
    public StepTime Time => new((1_800_000_000_000 + NowMs) * 1000, NowMs * 1000);

    public NetHost Add(int port, Action<NodeOptions>? change = null, NetHost? sharesDiskWith = null)
    {
        var host = new NetHost(this, port, change) { Disk = sharesDiskWith?.Disk ?? [] };
        Hosts.Add(host);
        host.Boot();
        return host;
    }

    public void At(long delayMs, Action action) => _events.Enqueue(action, (NowMs + delayMs, _order++));

    public void Run(long ms)
    {
        long end = NowMs + ms;
        while (_events.TryPeek(out Action? action, out (long At, long Order) when) && when.At <= end)
        {
            _events.Dequeue();
            NowMs = Math.Max(NowMs, when.At);
            action();
        }

        NowMs = Math.Max(NowMs, end);
    }

    public long RunUntil(Func<bool> done, long limitMs)
    {
        long start = NowMs;
        for (; NowMs - start <= limitMs; Run(1))
        {
            if (done()) return NowMs - start;
        }

        return -1;
    }
}

/// <summary>The host of one node of a <see cref="NodeNet"/>.</summary>
public sealed class NetHost(NodeNet net, int port, Action<NodeOptions>? change) : IHost
{
    private const int TickMs = 20;
    private bool _ticksSoon;

    private readonly Dictionary<Link, (NetHost Host, Link Link)> _ends = [];
    private readonly List<Listener> _listeners = [];
    private readonly HashSet<Worker> _hanging = [];
    private readonly List<Work> _hung = [];
    private readonly Dictionary<string, int> _zeros = [];
    private int _life;
    private long _numbers;
    private long _readings;
    private bool _isPumping;
    private long _sleptUntilUs;

    public int Port => port;
    public Node Node { get; private set; } = null!;
    public Dictionary<string, byte[]> Disk { get; init; } = [];

    /// <summary>The locks that the node holds, each with what it wrote into the file.</summary>
    public Dictionary<string, byte[]> HeldLocks { get; } = [];

    /// <summary>What is sent to this node does not arrive before.</summary>
    public long ReceivesAtMs { get; set; }

    /// <summary>How long bytes take to reach it.</summary>
    public int DistanceMs { get; set; } = 1;

    /// <summary>How far its wall clock is ahead of the others.</summary>
    public long ClockAheadMs { get; set; }

    public StepTime Time => net.Time with { WallUs = net.Time.WallUs + ClockAheadMs * 1000 };

    /// <summary>Changes the bytes that this node sends, as another release would send them.</summary>
    public Action<byte[]>? ChangesOutput { get; set; }

    /// <summary>Whether it has stopped for good without closing its connections, as when its machine is cut off.</summary>
    public bool IsFrozen { get; set; }

    /// <summary>When set, writing to files fails with these words.</summary>
    public string? WriteFault { get; set; }

    /// <summary>The only operation that <see cref="WriteFault"/> concerns, if it is set.</summary>
    public FileVerb? Failing { get; set; }

    /// <summary>Size of its disk: no more space can be reserved.</summary>
    public long DiskBytes { get; set; } = long.MaxValue;

    /// <summary>Number of times that a file has been flushed to disk.</summary>
    public int Syncs { get; private set; }

    /// <summary>A file operation that takes forever from now on, and with it all later work of the same worker.</summary>
    public FileVerb? Hanging { get; set; }

    /// <summary>Sees each file operation first. If it sets a fault, the operation is not done.</summary>
    public Action<FileWork>? OnFileWork { get; set; }

    /// <summary>How long it takes to put a file on disk, in ms.</summary>
    public int SyncMs { get; set; } = 1;

    /// <summary>How long it takes to replace a file, in ms.</summary>
    public int ReplaceMs { get; set; } = 1;

    /// <summary>How long it takes to delete a file, in ms.</summary>
    public int DeleteMs { get; set; } = 1;

    /// <summary>How long it takes to read a piece of a file.</summary>
    public int ReadMs { get; set; } = 1;

    public int MaxLogReadBytes { get; set; } = int.MaxValue;

    /// <summary>Why files cannot be replaced now, if they cannot.</summary>
    public FileFault ReplaceFault { get; set; }

    /// <summary>Options that the next start has besides those of the first.</summary>
    public Action<NodeOptions>? Change { get; set; }

    public List<string> Lines { get; } = [];
    public int? ExitCode { get; private set; }
    public bool IsUp { get; private set; }

    /// <summary>Whether clients can connect.</summary>
    public bool Listens => _listeners.Exists(static l => l.Kind == LinkKind.Client);

    /// <summary>Nanoseconds that pass between two readings of the clock, besides what the net lets pass.</summary>
    public long TickNs { get; set; }

    /// <summary>Milliseconds that pass for everybody while the node serves others in the middle of a script.</summary>
    public long PumpMs { get; set; }

    /// <inheritdoc/>
    public bool InterruptsAtEachChance { get; set; }

    /// <summary>The units that end a step of background work, which takes no time here.</summary>
    public int StepUnits { get; set; } = int.MaxValue - 1;

    /// <summary>Runs whenever the node lets inputs in, in the middle of a script.</summary>
    public Action? OnPump { get; set; }

    /// <summary>How often the node has offered a reply before the end of its batch.</summary>
    public int Offers { get; private set; }

    public int SendNow(Link link, ReadOnlySpan<byte> head, ReadOnlySpan<byte> body, ReadOnlySpan<byte> tail)
    {
        Offers++;
        return 0;
    }

    /// <summary>Lets only later readings of the clock take <see cref="TickNs"/>.</summary>
    public void ForgetReadings() => _readings = 0;

    public void Boot()
    {
        int life = ++_life;
        _listeners.Clear();
        _hung.Clear();
        _ends.Clear();
        _zeros.Clear();
        HeldLocks.Clear();
        ExitCode = null;
        _ticksSoon = false;
        IsUp = true;
        var options = new NodeOptions { Port = port, ClusterEnabled = true, ClusterNodeTimeoutMs = 2_000 };
        change?.Invoke(options);
        Change?.Invoke(options);
        Node = new Node(options, this, (ulong)(port * 31 + life));
        ExecutedCommands.Watch(Node);
        Step(() => Node.Start(Time));
        Tick(life);
    }

    /// <summary>Lets the workers that are <see cref="Hanging"/> go on.</summary>
    public void EndHanging()
    {
        Hanging = null;
        _hanging.Clear();
        foreach (Work work in _hung) Later(() => Finish(work), ms: 0);
        _hung.Clear();
    }

    public void Kill() => Kill(LinkFault.Reset);

    /// <summary>The kernel closes the connections of a killed process in order, unless they have unread input.</summary>
    public void Kill(LinkFault fault)
    {
        IsUp = false;
        _life++;
        foreach ((Link link, (NetHost host, Link other)) in new List<KeyValuePair<Link, (NetHost, Link)>>(_ends))
            host.LoseLater(other, fault, link);
        _ends.Clear();
    }

    /// <summary>A client, and what it gets back for one command.</summary>
    public NetClient Connect(string from = "127.0.0.1") => Connect(LinkKind.Client, from);

    /// <summary>A stranger on the bus port.</summary>
    public NetClient ConnectToBus(string from = "127.0.0.1") => Connect(LinkKind.BusInbound, from);

    public NetClient ConnectToUnixSocket() => Connect(_listeners.Find(static l => l.IsUnix)!, "", names: null);

    /// <summary>A monitoring tool.</summary>
    public NetClient ConnectToWeb(string from = "127.0.0.1") => Connect(LinkKind.Web, from);

    /// <summary>Sends a text to every node that has a connection to this one, as another program on this port might.</summary>
    public void Say(string text)
    {
        foreach ((NetHost host, Link link) in new List<(NetHost, Link)>(_ends.Values))
            host.Step(() => host.Node.Received(host.Time, link, Encoding.Latin1.GetBytes(text)));
    }

    /// <summary>How long the handshakes of its outgoing connections take.</summary>
    public int TlsHandshakeMs { get; set; }

    public List<Link> Closed { get; } = [];

    /// <summary>The links that the node does not want to read. Tests decide whether they obey.</summary>
    public HashSet<Link> Unread { get; } = [];

    /// <summary>Whether what other nodes send to it stays in their output.</summary>
    public bool HasFullSockets { get; set; }

    /// <summary>The memory of its machine; 0: unknown.</summary>
    public long MachineBytes { get; set; }

    /// <summary>What the machine has left of it.</summary>
    public long Spare { get; set; } = long.MaxValue;

    public long SpareBytes() => Spare;

    /// <summary>A client on the TLS port, and the names in its certificate.</summary>
    public NetClient ConnectWithTls(PeerNames? names = null) => Connect(LinkKind.Client, "127.0.0.1", tls: true, names);

    /// <summary>What the node has asked for about certificates.</summary>
    public List<TlsWork> TlsLoads { get; } = [];

    /// <summary>When set, certificates cannot be loaded, for this reason.</summary>
    public string? TlsFault { get; set; }

    /// <summary>What is in the file of the node's certificate.</summary>
    public TlsCertificate? TlsCertificate { get; set; }

    public bool ListensOn(int at) => _listeners.Exists(l => l.At.Port == at);

    /// <summary>A client of any port.</summary>
    public NetClient ConnectTo(int at, string from, PeerNames? names = null) =>
        Connect(_listeners.Find(l => l.At.Port == at)!, from, names);

    private NetClient Connect(LinkKind kind, string from, bool tls = false, PeerNames? names = null) =>
        Connect(_listeners.Find(l => l.Kind == kind && (kind != LinkKind.Client || l.UsesTls == tls))!, from, names);

    private NetClient Connect(Listener listener, string from, PeerNames? names)
    {
        var link = new Link(listener.Kind, Node.State.Segments)
        {
            UsesTls = listener.UsesTls,
            PeerNames = names,
            Number = ++_numbers,
            Listener = listener,
            Remote = new Endpoint(from, 50000),
            Local = new Endpoint("127.0.0.1", port),
        };
        Step(() => Node.LinkOpened(Time, link));
        return new NetClient(net, this, link);
    }

    public void Step(Action input)
    {
        if (!IsUp || IsFrozen) return;
        input();
        if (_isPumping)
        {
            Node.Tick(Time);
            return;
        }

        Node.EndBatch(Time);
        // Background work and calls between nodes go on in the next iteration: they do not wait for the regular tick.
        bool isDue = Node.Storage.Persistence.NextWake <= net.Time.Monotonic || Node.Calls?.NextWake <= net.Time.Monotonic
            || Node.Serving.Background.NextWake <= net.Time.Monotonic || Node.Serving.Commit.Group.NextWake.Value < long.MaxValue;
        if (_ticksSoon || !isDue) return;
        _ticksSoon = true;
        Later(() =>
        {
            _ticksSoon = false;
            Node.Tick(Time);
        });
    }

    long IHost.Ticks() => net.NowMs * 1_000_000 + TickNs * _readings++;

    /// <summary>A pause of the process between the reading of an input's time and its delivery.</summary>
    public long PausedMs { get; set; }

    MonotonicMs IHost.ReadClock(MonotonicMs estimate) => estimate + PausedMs;

    long IHost.ReadWallUs(long lastUs) => Math.Max(lastUs, _sleptUntilUs);

    void IHost.Sleep(int durationMs) => _sleptUntilUs = Time.WallUs + (durationMs * 1000L);

    int IHost.StepUnits() => InterruptsAtEachChance ? 16 : StepUnits;

    void IHost.Pump()
    {
        _isPumping = true;
        // What the readings of the clock have taken so far passes for the others, too.
        long passedMs = Math.Max(PumpMs, TickNs * _readings / 1_000_000 + 1);
        _readings = 0;
        OnPump?.Invoke();
        net.Run(passedMs);
        Node.Tick(Time);
        _isPumping = false;
    }

    void IHost.Log(LogLevel level, string text) => Lines.Add($"{level} {text}");

    void IHost.Listen(Listener listener)
    {
        _listeners.Add(listener);
        Later(() => Node.ListenerOpened(Time, listener, net.TakenPorts.Contains(listener.At.Port) ? "Address already in use" : null));
    }

    void IHost.StopListening(Listener listener) => _listeners.Remove(listener);

    void IHost.Connect(Link link)
    {
        NetHost? to = net.Hosts.Find(host => host.IsUp && host._listeners.Exists(l => l.At.Port == link.Remote.Port));
        link.IsInHandshake = link.UsesTls && TlsHandshakeMs > 0;
        Later(() =>
        {
            link.IsInHandshake = false;
            if (TlsHandshakeMs > 0 && Closed.Contains(link)) return;
            // It may have started again in the meantime, and not listen yet.
            if (to is not { IsUp: true } || to._listeners.Find(l => l.At.Port == link.Remote.Port) is not { } listener)
            {
                Node.LinkClosed(Time, link, LinkFault.Refused);
                return;
            }

            if (link.UsesTls != listener.UsesTls)
            {
                Node.LinkClosed(Time, link, LinkFault.Tls);
                return;
            }

            var other = new Link(listener.Kind, to.Node.State.Segments)
            {
                Number = ++to._numbers,
                Listener = listener,
                Remote = new Endpoint("127.0.0.1", 60000 + (int)to._numbers),
                Local = new Endpoint("127.0.0.1", listener.At.Port),
                UsesTls = listener.UsesTls,
            };
            _ends[link] = (to, other);
            to._ends[other] = (this, link);
            to.Step(() => to.Node.LinkOpened(to.Time, other));
            Node.LinkOpened(Time, link);
        }, link.IsInHandshake ? TlsHandshakeMs : 1);
    }

    void IHost.Flush(Link link)
    {
        if (!_ends.TryGetValue(link, out (NetHost Host, Link Link) end) || link.Output.Sendable == 0 || end.Host.HasFullSockets) return;
        byte[] bytes = link.Output.ToArray()[..(int)link.Output.Sendable];
        link.Output.Consume(bytes.Length);
        ChangesOutput?.Invoke(bytes);
        net.At(Math.Max(end.Host.DistanceMs, end.Host.ReceivesAtMs - net.NowMs), () => end.Host.Step(() =>
        {
            // A link that was opened while the node was frozen never gets an owner. During a script, it gets one later.
            bool isKnown = end.Link.Owner is not null || end.Host.Node.Serving.LongScripts.IsActive;
            if (end.Host._ends.ContainsKey(end.Link) && isKnown) end.Host.Node.Received(end.Host.Time, end.Link, bytes);
        }));
        if (link.Output.IsEmpty && Closed.Contains(link)) Disconnect(link);
        if (!link.WantsDrained || !link.Output.IsEmpty) return;
        link.WantsDrained = false;
        Later(() =>
        {
            if (_ends.ContainsKey(link)) Node.Drained(Time, link);
        });
    }

    void IHost.Close(Link link, CloseMode mode)
    {
        Closed.Add(link);
        if (mode == CloseMode.Now || link.Output.IsEmpty) Disconnect(link);
    }

    private void Disconnect(Link link)
    {
        if (_ends.Remove(link, out (NetHost Host, Link Link) end)) end.Host.LoseLater(end.Link, LinkFault.ClosedByPeer, link);
    }

    void IHost.SetReading(Link link, bool reading)
    {
        if (reading) Unread.Remove(link);
        else Unread.Add(link);
    }

    void IHost.SetAckTimeout(Link link, int timeoutMs)
    {
    }

    // A client has what the test has read.
    long IHost.DeliveredBytes(Link link) => link.Output.Sent;

    void IHost.Submit(Work work) => Later(() =>
    {
        if (work is FileWork hanging && hanging.Verb == Hanging) _hanging.Add(work.Worker);
        if (_hanging.Contains(work.Worker)) _hung.Add(work);
        else Finish(work);
    }, (work as FileWork)?.Verb switch
    {
        FileVerb.Replace => ReplaceMs,
        FileVerb.Delete => DeleteMs,
        FileVerb.Read => ReadMs,
        FileVerb.Sync => SyncMs,
        _ => 1,
    });

    private void Finish(Work work)
    {
        if (work is FileWork file)
        {
            OnFileWork?.Invoke(file);
            if (file.Fault == FileFault.None && file.Chain?.Refuses(file) != true) Do(file);
            file.Chain?.NoteResult(file);
        }
        else if (work is TlsWork tls)
        {
            TlsLoads.Add(tls);
            tls.Error = TlsFault;
            tls.Server = TlsCertificate;
        }
        else ((Computation)work).Run();
        Node.WorkDone(Time, work);
    }

    void IHost.Exit(int code)
    {
        ExitCode = code;
        net.At(1, Kill);
    }

    void IHost.FillSecret(Span<byte> secret) => secret.Fill(0xA5);

    ProcessFacts IHost.Facts() => new(1, "", "", "", "", 0, 0, MachineBytes, 0, 0, 0, 0, 20_000);

    private void LoseLater(Link link, LinkFault fault, Link from) => net.At(1, () =>
    {
        // A node that was frozen has not been told of the connections that came meanwhile.
        if (_ends.Remove(link) && link.Owner is not null) Step(() => Node.LinkClosed(Time, link, fault));
        _ = from;
    });

    private void Later(Action input, int ms = 1)
    {
        int life = _life;
        net.At(ms, () =>
        {
            if (life == _life) Step(input);
        });
    }

    private void Tick(int life)
    {
        if (life != _life || !IsUp) return;
        Step(() => Node.Tick(Time));
        net.At(TickMs, () => Tick(life));
    }

    private void Append(FileWork file)
    {
        int zeros = _zeros.GetValueOrDefault(file.Path), unit = file.PaddingUnitBytes;
        ReadOnlySpan<byte> before = Disk.TryGetValue(file.Path, out byte[]? bytes) ? bytes.AsSpan(..^zeros) : [];
        file.Size = before.Length + file.Bytes.Length;
        _zeros[file.Path] = zeros = zeros > file.Bytes.Length ? zeros - file.Bytes.Length : unit > 0 ? unit - (int)(file.Size % unit) : 0;
        Disk[file.Path] = [.. before, .. file.Bytes.Span, .. new byte[zeros]];
    }

    private void Reserve(FileWork file)
    {
        long length = Disk.TryGetValue(file.Path, out byte[]? written) ? written.Length : 0;
        long free = System.Math.Max(0, DiskBytes - System.Linq.Enumerable.Sum(Disk.Values, static bytes => bytes.Length));
        file.Size = length + System.Math.Min(file.MaxBytes, free);
        if (free < file.MaxBytes) (file.Fault, file.Error) = (FileFault.NoSpace, "No space left on device");
    }

    private void Do(FileWork file)
    {
        if (file.Verb == FileVerb.Sync) Syncs++;
        switch (file.Verb)
        {
            case FileVerb.Replace when ReplaceFault != FileFault.None:
                (file.Fault, file.Error) = (ReplaceFault, ReplaceFault.ToString());
                break;
            case FileVerb.Replace:
                Disk[file.Path] = file.Bytes.ToArray();
                break;
            case FileVerb.Lock:
                NetHost? holder = net.Hosts.Find(other =>
                    other != this && other.IsUp && other.HeldLocks.ContainsKey(file.Path) && ReferenceEquals(other.Disk, Disk));
                if (holder is null) HeldLocks.TryAdd(file.Path, file.Bytes.ToArray());
                else (file.Fault, file.Result) = (FileFault.Locked, holder.HeldLocks[file.Path]);
                break;
            case FileVerb.Unlock:
                HeldLocks.Remove(file.Path);
                break;
            case FileVerb.List:
                string inside = file.Path.TrimStart('.', '/') is { Length: > 0 } folder ? folder + "/" : "";
                file.Names = [.. System.Linq.Enumerable.Select(Disk.Keys,
                    path => path.StartsWith(inside, StringComparison.Ordinal) ? path[inside.Length..] : path)];
                break;
            case FileVerb.Reserve:
                Reserve(file);
                break;
            case FileVerb.Truncate or FileVerb.Append or FileVerb.Rename when WriteFault is not null && (Failing ?? file.Verb) == file.Verb:
                (file.Fault, file.Error) = (FileFault.NoSpace, WriteFault);
                break;
            case FileVerb.Truncate:
                Disk[file.Path] = [];
                break;
            case FileVerb.CutTo:
                Disk[file.Path] = Disk[file.Path][..(int)file.Offset];
                break;
            case FileVerb.Append:
                Append(file);
                break;
            case FileVerb.CutZeros when _zeros.Remove(file.Path, out int zeros) && Disk.TryGetValue(file.Path, out byte[]? padded):
                Disk[file.Path] = padded[..^zeros];
                break;
            case FileVerb.Rename when !Disk.ContainsKey(file.Path):
                (file.Fault, file.Error) = (FileFault.NotFound, "No such file or directory");
                break;
            case FileVerb.Rename:
                Disk[file.OtherPath] = Disk[file.Path];
                file.Size = Disk[file.OtherPath].Length;
                Disk.Remove(file.Path);
                HeldLocks.Remove(file.Path);
                break;
            case FileVerb.Delete:
                Disk.Remove(file.Path);
                HeldLocks.Remove(file.Path);
                break;
            case FileVerb.Read when Disk.TryGetValue(file.Path, out byte[]? bytes):
                file.Size = bytes.Length;
                int from = (int)System.Math.Min(file.Offset, bytes.Length);
                file.Result = bytes.AsSpan(from, System.Math.Min(file.MaxBytes, bytes.Length - from)).ToArray();
                if (file.Path.EndsWith(".aof", StringComparison.Ordinal) && file.Result.Length > MaxLogReadBytes)
                    file.Result = file.Result[..MaxLogReadBytes];
                break;
            case FileVerb.Read:
                file.Fault = FileFault.NotFound;
                break;
        }
    }
}
