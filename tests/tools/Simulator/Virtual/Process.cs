using System;
using System.Collections.Generic;
using System.IO;
using Hexad.Core;
using Hexad.Serving.Seam;

namespace Hexad.Simulator.Virtual;

/// <summary>How a process stands.</summary>
public enum ProcessState
{
    Running,

    /// <summary>Stopped like by SIGSTOP: its kernel goes on accepting and buffering for it.</summary>
    Paused,

    /// <summary>It ended by itself, was killed, or its machine lost power.</summary>
    Ended,
}

/// <summary>
/// A process on a virtual machine with one node in it: the simulator's <see cref="IHost"/>. What comes in waits until the
/// process runs; then everything that waits is given to the node as one batch, and the node's effects are carried out
/// in their order. A batch takes virtual CPU time, during which more may gather.
/// </summary>
public sealed class Process : IHost, IAcceptor, IScheduled
{
    /// <summary>The length of a loop that takes about a minute.</summary>
    public const int EndlessSteps = 8_000_000;

    private const int RunEvent = 0, WakeEvent = 1, LongScriptUs = 4_000;
    private const int ReadingNs = 250, ScriptReadingNs = 25_000_000, ShortScriptReadings = 10, OuterScriptLimitUs = 6_000_000;

    // No script of the usual load reads the clock this often. From here on time passes faster, so that a minute costs little.
    private const int EndlessScriptReadings = 100, EndlessReadingNs = 250_000_000;
    private TlsCertificate? _sniCertificate;
    private readonly World _world;
    private readonly Queue<Input> _inputs = new();
    private readonly List<Effect> _effects = [];
    private readonly ProcessLinks _links;
    private readonly Occupant _occupant;
    private readonly DiskQueue _disk;
    private readonly SeededRandom _stepDice;
    private readonly Action _endBatch;
    private long _ticksNs;
    private long _busyUntilUs;
    private long _runAtUs = long.MaxValue;
    private long _wakeAtUs = long.MaxValue;
    private int? _exitCode;
    private long _batchTicksNs;
    private long _batchAtUs;
    private bool _inBatch;
    private bool _isPumping;
    private object? _script;
    private int _scriptReadings;
    private bool _exitsInScript;

    /// <summary>Starts a node in a process of its own.</summary>
    public Process(World world, Machine machine, string name, string folder, OccupantMaker make)
    {
        Invariant.That(machine.IsOn);
        (_world, Machine, Name, Folder) = (world, machine, name, folder);
        machine.Processes.Add(this);
        machine.Disk.MakeFolder(folder);
        (_disk, OldMessages) = (new DiskQueue(world, this), new OldMessages(world));
        _links = new ProcessLinks(world, this);
        (SlowWork, _endBatch) = (new SlowWork(this, _links), EndBatch);
        _ticksNs = world.NowUs * 1000;
        StalledAtUs = StartedAtUs = world.NowUs;
        ulong seed = world.ChanceOfProcesses.Next();
        _stepDice = new SeededRandom(seed + 1);
        _occupant = make(this, seed);
        _inputs.Enqueue(new Input(InputKind.Start, null, null, default));
        RunAt(world.NowUs);
    }

    public Machine Machine { get; }

    /// <summary>What the run calls it.</summary>
    public string Name { get; }

    /// <summary>Its working folder.</summary>
    public string Folder { get; }

    public ProcessState State { get; private set; } = ProcessState.Running;

    /// <summary>The node and what is known of it.</summary>
    public Occupant Occupant => _occupant;

    /// <summary>Lets commands take time.</summary>
    public SlowWork SlowWork { get; }

    public long StartedAtUs { get; }

    /// <summary>The code it ended with by itself; null while it runs or when it was killed.</summary>
    public int? ExitCode { get; private set; }

    /// <summary>Whether work that it submitted is being done.</summary>
    public bool IsWriting => State != ProcessState.Ended && !_disk.IsIdle;

    /// <summary>Whether it is in the middle of a script.</summary>
    public bool IsInScript => _isPumping && State != ProcessState.Ended;

    /// <summary>Whether that has kept it from its other work for long enough to matter.</summary>
    public bool IsInLongScript => IsInScript && _world.NowUs - _batchAtUs >= LongScriptUs;

    /// <summary>Whether it is in the middle of a script of <see cref="EndlessSteps"/>.</summary>
    public bool IsInEndlessScript => IsInScript && _scriptReadings > EndlessScriptReadings;

    /// <summary>Whether SHUTDOWN NOSAVE has been sent to it.</summary>
    public bool IsToldNotToSave { get; set; }

    /// <summary>Whether it has shut down with success, and had to save: not in the middle of a script, and not with NOSAVE.</summary>
    public bool HasShutDown => ExitCode == 0 && !_exitsInScript && !IsToldNotToSave;

    /// <summary>Whether no fault affects its files now.</summary>
    public bool IsDiskWell => Machine.Disk.IsWell(Folder);

    /// <summary>The last time at which it had not started, was paused or ran a long script or command.</summary>
    public long StalledAtUs
    {
        get => IsInLongScript || SlowWork.IsRunning || State != ProcessState.Running ? _world.NowUs : field;
        internal set;
    }

    /// <summary>What it listens on.</summary>
    public List<Listener> Listeners { get; } = [];

    /// <summary>All links that stand or are being opened, in the order of their making.</summary>
    public IReadOnlyList<Link> Links => _links.All;

    /// <summary>What the watcher keeps about it.</summary>
    public object? Notes { get; set; }

    /// <summary>The last lines of its log.</summary>
    public Queue<string> LastLog { get; } = new();

    public string LastWarning { get; private set; } = "";

    /// <summary>Whether its node has ever loaded its data and opened its ports.</summary>
    public bool HasBeenReady { get; private set; }

    /// <inheritdoc/>
    public TlsIdentity? Tls { get; private set; }

    bool IAcceptor.IsPaused => State == ProcessState.Paused;

    internal OldMessages OldMessages { get; }

    // ---- what happens to the process

    /// <summary>Stops it as SIGSTOP does.</summary>
    public void Pause()
    {
        if (State != ProcessState.Running) return;
        State = ProcessState.Paused;
        _world.Counters.Count(Counter.Pauses);
    }

    /// <summary>Delays its next iteration, which then gets all that has arrived meanwhile.</summary>
    public void StayBusy(long us) => _busyUntilUs = Math.Max(_busyUntilUs, _world.NowUs + us);

    /// <summary>Lets it go on.</summary>
    public void Resume()
    {
        if (State != ProcessState.Paused) return;
        State = ProcessState.Running;
        StalledAtUs = _world.NowUs;
        RunAt(_world.NowUs);
    }

    /// <summary>Kills it as SIGKILL does: its kernel closes its connections.</summary>
    public void Kill()
    {
        if (State == ProcessState.Ended) return;
        _world.Counters.Count(Counter.ProcessCrashes);
        End(killed: true);
    }

    /// <summary>Asks it to end, as SIGTERM does.</summary>
    public void Terminate()
    {
        if (State == ProcessState.Ended) return;
        _world.Counters.Count(Counter.GracefulStops);
        Give(new Input(InputKind.Stop, null, null, default));
    }

    /// <summary>Lets it have a batch although nothing came in: effects that were asked for from outside are carried out.</summary>
    public void Nudge() => RunAt(_world.NowUs);

    /// <summary>The machine lost its power.</summary>
    internal void Vanish()
    {
        foreach (Link link in _links.All) (link.HostState as Socket)?.Vanish();
        Forget();
        _disk.PowerFailure();
        Machine.Processes.Remove(this);
    }

    /// <summary>The run is over: it ends without being counted as a fault.</summary>
    public void Discard()
    {
        if (State != ProcessState.Ended) End(killed: true);
    }

    private void End(bool killed)
    {
        foreach (Link link in _links.All) (link.HostState as Socket)?.Close();
        foreach (Input input in _inputs.ToArray())
            if (input.Kind == InputKind.Accept) ((Socket)input.What!).Abort();
        Forget();
        if (killed) _disk.ProcessKilled();
        Machine.CloseAllOf(this);
        Machine.Disk.Unlock(this);
        Machine.Processes.Remove(this);
    }

    private void Forget()
    {
        _world.Watcher?.Ending(this);
        if (_isPumping) _world.Counters.Count(Counter.CrashesInScripts);
        State = ProcessState.Ended;
        _links.Clear();
        _inputs.Clear();
        _effects.Clear();
        if (!_inBatch) _occupant.Free();
    }

    // ---- inputs

    void IAcceptor.Accepted(Socket socket, Listener listener) => Give(new Input(InputKind.Accept, socket, listener, default));

    void IStation.Opened(Socket socket) => Give(new Input(InputKind.Opened, socket, null, default));

    void IStation.Readable(Socket socket)
    {
        if (socket.Tag is LinkTag { ReadQueued: false } tag)
        {
            tag.ReadQueued = true;
            Give(new Input(InputKind.Readable, socket, null, default));
        }
    }

    void IStation.Writable(Socket socket)
    {
        if (State != ProcessState.Ended) _links.Writable(socket);
    }

    void IStation.Failed(Socket socket, LinkFault fault) => Give(new Input(InputKind.Closed, socket, null, fault));

    internal void Drained(Link link) => Give(new Input(InputKind.Drained, link, null, default));

    internal void WorkFinished(Work work)
    {
        if (work is TlsWork tls) LoadCertificates(tls);
        Give(new Input(InputKind.Work, work, null, default));
    }

    // Without files in its options, a node has handshakes that verify nothing.
    private void LoadCertificates(TlsWork work)
    {
        string? own = work.Settings.CertificateFile, trusted = work.Settings.AuthorityFile;
        TlsIdentity? loaded =
            _world.Certificates.Load(Machine.Disk, own is null ? null : Absolute(own), trusted is null ? null : Absolute(trusted));
        work.Error = loaded is null ? $"Failed to load {own} or {trusted}" : null;
        work.IsUnchanged = work.OnlyIfChanged && loaded == Tls;
        (work.Server, work.Authority) = (loaded?.Own?.Shown, loaded?.Authorities?[0].Shown);
        if (work.Settings.SniCertificateFile is { } second)
        {
            work.Sni = _world.Certificates.Load(Machine.Disk, Absolute(second), null)?.Own?.Shown;
            work.Error ??= work.Sni is null ? $"Failed to load {second}" : null;
            work.IsUnchanged &= work.Sni == _sniCertificate;
        }

        if (work.Error is not null) return;
        (Tls, _sniCertificate) = (loaded, work.Sni);
    }

    private void Give(in Input input)
    {
        if (State == ProcessState.Ended) return;
        _inputs.Enqueue(input);
        RunAt(_world.NowUs);
    }

    private void RunAt(long atUs)
    {
        atUs = Math.Max(atUs, _busyUntilUs);
        if (atUs >= _runAtUs || (_inBatch && !_isPumping)) return;
        _runAtUs = atUs;
        _world.At(atUs, this, RunEvent, atUs);
    }

    public void Fire(int kind, long argument)
    {
        if (State == ProcessState.Ended) return;
        if (argument != (kind == RunEvent ? _runAtUs : _wakeAtUs)) return;
        if (kind == RunEvent) _runAtUs = long.MaxValue;
        else _wakeAtUs = long.MaxValue;
        if (State != ProcessState.Running) return;
        if (_isPumping) Serve();
        else if (_inBatch) return;
        else if (_busyUntilUs > _world.NowUs) RunAt(_world.NowUs);
        else Batch();
    }

    // ---- a batch

    private void Batch()
    {
        _ticksNs = Math.Max(_ticksNs, _world.NowUs * 1000);
        (_batchTicksNs, _batchAtUs) = (_ticksNs, _world.NowUs);
        _inBatch = true;
        try
        {
            SlowWork.BeginBatch();
            DeliverInputs();
            StepTime now = Machine.Clock;
            if (_occupant.Node.NextWake <= now.Monotonic) _occupant.Node.Tick(now);
            _links.NoteReplies();
            _occupant.Node.EndBatch(now);
            _links.NoteReplies();
        }
        catch (Exception thrown)
        {
            _inBatch = _isPumping = false;
            if (_world.Watcher is null) throw;
            _world.Watcher.NodeThrew(this, thrown);
            if (State != ProcessState.Ended) Kill();
            return;
        }

        SlowWork.Spend(_endBatch);
    }

    private void EndBatch()
    {
        if (State == ProcessState.Ended)
        {
            _occupant.Free();
            return;
        }

        HasBeenReady = HasBeenReady || _occupant.Node.Phase == NodePhase.Ready;
        CarryOut();
        _world.Watcher?.Stepped(this);
        _inBatch = false;
        SeededRandom dice = _world.ChanceOfProcesses;
        _busyUntilUs = _world.NowUs + ((5 + (dice.Below(64) == 0 ? dice.Below(5_000) : dice.Below(40))) * Machine.LoopSlowness);
        if (_inputs.Count > 0) RunAt(_busyUntilUs);
        else if (_exitCode is { } code && _disk.IsIdle) Exited(code);
        if (State != ProcessState.Ended) ScheduleWake();
    }

    private void ScheduleWake()
    {
        MonotonicMs next = _occupant.Node.NextWake;
        if (next.Value > long.MaxValue / 4000) return;
        long atUs = Math.Max(Math.Max(Machine.WorldTimeUs(next), _world.NowUs + 1), _busyUntilUs);
        // A script that is aborted cannot end before those that run the world from within it. Its node can do nothing that is due.
        if (_isPumping && _occupant.IsScriptAborted) atUs = Math.Max(atUs, _world.NowUs + 1000);
        if (atUs >= _wakeAtUs) return;
        _wakeAtUs = atUs;
        _world.At(atUs, this, WakeEvent, atUs);
    }

    private void DeliverInputs()
    {
        while (State == ProcessState.Running && _inputs.TryDequeue(out Input input))
        {
            _world.Trace.Add(_world.NowUs);
            _world.Trace.Add(((long)Machine.Index << 8) | (long)input.Kind);
            Deliver(Machine.Clock, input);
            _links.NoteReplies();
        }
    }

    private void Deliver(StepTime now, in Input input)
    {
        INode node = _occupant.Node;
        switch (input.Kind)
        {
            case InputKind.Start: node.Start(now); break;
            case InputKind.Stop: node.StopRequested(now, StopReason.Terminate); break;
            case InputKind.Work: node.WorkDone(now, (Work)input.What!); break;
            case InputKind.Listener: node.ListenerOpened(now, (Listener)input.What!, (string?)input.Extra); break;
            case InputKind.Accept: _links.Accept(now, (Socket)input.What!, (Listener)input.Extra!); break;
            case InputKind.Opened: _links.Opened(now, (Socket)input.What!); break;
            case InputKind.Readable: _links.Read(now, (Socket)input.What!); break;
            case InputKind.Closed: _links.Closed(now, (Socket)input.What!, input.Fault); break;
            case InputKind.Drained: _links.Drained(now, (Link)input.What!); break;
            default: Invariant.Unreachable("an input of no kind"); break;
        }
    }

    // ---- what the node asks for

    /// <summary>The interpreter reads the clock every few thousand instructions, so a script that loops takes long.</summary>
    public long Ticks()
    {
        _ticksNs += SlowWork.Charge();
        long spentUs = (_ticksNs - _batchTicksNs) / 1000 + (_batchAtUs - _world.OuterScriptAtUs ?? 0);
        object? script = _isPumping || spentUs > _world.ScriptLimitUs ? null : _occupant?.RunningScript;

        // The outer script cannot go on before this one ends, so a series of them could hold it up for ever.
        if (script is null || _world.NowUs - _world.OuterScriptAtUs > OuterScriptLimitUs) return _ticksNs += ReadingNs;
        if (script != _script) (_script, _scriptReadings) = (script, 0);
        return _ticksNs += ++_scriptReadings switch
        {
            > EndlessScriptReadings => _world.EndlessScripts > 0 ? EndlessReadingNs : ReadingNs,
            > ShortScriptReadings => ScriptReadingNs,
            _ => ReadingNs,
        };
    }

    /// <summary><see cref="Ticks"/> also counts the waits for input, so that every node would seem saturated.</summary>
    public long BusyTicks(long cpuTicks) => 0;

    public bool InterruptsAtEachChance => _world.InterruptsAtEachChance;

    /// <summary>Every other step of background work ends at a random place.</summary>
    public int StepUnits() => InterruptsAtEachChance || _stepDice.Below(2) == 0 ? 8 + _stepDice.Below(57) : int.MaxValue - 1;

    public void Pump()
    {
        if (!_inBatch || State != ProcessState.Running) return;
        _world.Counters.Count(Counter.ScriptPumps);
        _isPumping = true;
        _links.NoteReplies();
        Serve();
        // What the script has taken so far passes for the others, too. They may run long scripts themselves, so this process is served
        // meanwhile.
        long? outerAtUs = _world.OuterScriptAtUs;
        _world.OuterScriptAtUs ??= _batchAtUs;
        _world.RunFor(Math.Max(20, ((_ticksNs - _batchTicksNs) / 1000) - (_world.NowUs - _batchAtUs)));
        while (State == ProcessState.Paused && _world.Timeline.IsWaiting) _world.StepUntil(long.MaxValue);
        _world.OuterScriptAtUs = outerAtUs;
        _ticksNs = Math.Max(_ticksNs, _world.NowUs * 1000);
        if (State == ProcessState.Running) Serve();
        SlowWork.Forget();
        if (IsInLongScript) StalledAtUs = _world.NowUs;
        _isPumping = false;
    }

    private void Serve()
    {
        DeliverInputs();
        _occupant.Node.Tick(Machine.Clock);
        _exitsInScript |= _occupant.IsScriptAborted;
        _links.NoteReplies();
        _occupant.Pumping();
        CarryOut();
        _world.Watcher?.Stepped(this);
        ScheduleWake();
    }

    public void Log(LogLevel level, string text)
    {
        if (level == LogLevel.Warning) LastWarning = text;
        if (LastLog.Count == 200) LastLog.Dequeue();
        LastLog.Enqueue($"{_world.NowUs / 1000,9} {text}");
        _world.LogSink?.Invoke(_world.NowUs / 1000, this, level, text);
    }

    public void Listen(Listener listener) => _effects.Add(new Effect(EffectKind.Listen, listener, 0));

    public void StopListening(Listener listener) => _effects.Add(new Effect(EffectKind.StopListening, listener, 0));

    public void Connect(Link link)
    {
        _links.Remember(link);
        _effects.Add(new Effect(EffectKind.Connect, link, 0));
    }

    public void Flush(Link link)
    {
        if (link.HostState is not Socket { Tag: LinkTag { FlushQueued: false } tag }) return;
        tag.FlushQueued = true;
        _effects.Add(new Effect(EffectKind.Flush, link, 0));
    }

    public void Close(Link link, CloseMode mode)
    {
        _links.Forget(link);
        _effects.Add(new Effect(EffectKind.Close, link, (int)mode));
    }

    public void SetReading(Link link, bool reading) => _effects.Add(new Effect(EffectKind.SetReading, link, reading ? 1 : 0));

    public void SetAckTimeout(Link link, int timeoutMs) => _effects.Add(new Effect(EffectKind.SetAckTimeout, link, timeoutMs));

    public long DeliveredBytes(Link link) =>
        link.HostState is Socket { IsOpen: true, Peer.IsKnown: true, Outgoing: { } pipe } ? link.Output.Sent - pipe.BytesInFlight : 0;

    public void Submit(Work work)
    {
        if (work is FileWork file) _occupant.Submitted(file);
        _effects.Add(new Effect(EffectKind.Submit, work, 0));
    }

    public void Exit(int code) => _exitCode = code;

    public void FillSecret(Span<byte> secret)
    {
        foreach (ref byte b in secret) b = (byte)_world.ChanceOfProcesses.Next();
    }

    public ProcessFacts Facts() => new(
        1000 + Machine.Index, "Hexad simulator x86_64", "virtual", "/usr/bin/hexad", Folder + "/node.conf",
        8 << 20, 8 << 20, 1L << 33, 0.1, 0.1, 0.1, 0.1, 10_032);

    private void CarryOut()
    {
        for (int i = 0; i < _effects.Count; i++) CarryOut(_effects[i]);
        _effects.Clear();
        _links.EndBatch();
    }

    private void CarryOut(in Effect effect)
    {
        switch (effect.Kind)
        {
            case EffectKind.Listen: OpenListener((Listener)effect.What); break;
            case EffectKind.StopListening:
                Machine.Close((Listener)effect.What);
                Listeners.Remove((Listener)effect.What);
                break;
            case EffectKind.Connect: _links.Dial((Link)effect.What); break;
            case EffectKind.Flush: _links.Flush((Link)effect.What); break;
            case EffectKind.Close: _links.Close((Link)effect.What, (CloseMode)effect.Number); break;
            case EffectKind.SetReading: _links.SetReading((Link)effect.What, effect.Number == 1); break;
            case EffectKind.SetAckTimeout: if (((Link)effect.What).HostState is Socket socket) socket.AckTimeoutUs = effect.Number * 1000L;
            break;
            case EffectKind.Submit: _disk.Add((Work)effect.What); break;
            default: Invariant.Unreachable("an effect of no kind"); break;
        }
    }

    private void OpenListener(Listener listener)
    {
        string? error = Machine.Open(this, listener);
        if (error is null) Listeners.Add(listener);
        Give(new Input(InputKind.Listener, listener, error, default));
    }

    internal void DiskIsIdle()
    {
        if (_exitCode is not null && State == ProcessState.Running) RunAt(_world.NowUs);
    }

    private void Exited(int code)
    {
        ExitCode = code;
        End(killed: false);
    }

    /// <summary>An absolute path for one that may be relative to the working folder.</summary>
    internal string Absolute(string path) => path.StartsWith('/') ? path : Path.Combine(Folder, path);

    private enum InputKind
    {
        Start,
        Stop,
        Work,
        Listener,
        Accept,
        Opened,
        Readable,
        Closed,
        Drained,
    }

    private enum EffectKind
    {
        Listen,
        StopListening,
        Connect,
        Flush,
        Close,
        SetReading,
        SetAckTimeout,
        Submit,
    }

    private readonly record struct Input(InputKind Kind, object? What, object? Extra, LinkFault Fault);

    private readonly record struct Effect(EffectKind Kind, object What, int Number);
}
