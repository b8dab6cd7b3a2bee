using System;
using System.Collections.Generic;
using Hexad.Core;

namespace Hexad.Serving.Seam;

/// <summary>
/// The effects of a node: everything that it can do outside of itself. The host carries them out in the order of the calls, and reports
/// results through <see cref="INode"/> in a later step, never during the call. Only <see cref="Ticks"/>, <see cref="CpuTicks"/>,
/// <see cref="FillSecret"/>, <see cref="Facts"/> and <see cref="Pump"/> return something at once. The simulator is the other
/// implementation.
/// </summary>
public interface IHost
{
    /// <summary>
    /// A monotonic clock in nanoseconds, only to measure durations (SLOWLOG, time budgets): decisions use the time of the step.
    /// </summary>
    long Ticks();

    /// <summary>Reads the monotonic clock again. A host whose time stands still within a step returns the estimate.</summary>
    MonotonicMs ReadClock(MonotonicMs estimate) => estimate;

    /// <summary>Reads the wall clock again. A host whose time stands still within a step returns the last reading.</summary>
    long ReadWallUs(long lastUs) => lastUs;

    /// <summary>
    /// The CPU time of this thread in nanoseconds, for statistics and the shares of background work: unlike <see cref="Ticks"/>, it
    /// stands still while the node waits for input and, if the host can tell, while another thread has the CPU.
    /// </summary>
    long CpuTicks() => Ticks();

    /// <summary>
    /// The time in nanoseconds in which the node has not waited for input, only for statistics. It exceeds the CPU time by waits for a CPU
    /// or a disk; a host that knows of none returns that.
    /// </summary>
    long BusyTicks(long cpuTicks) => cpuTicks;

    /// <summary>Blocks the node's thread without using CPU time, for DEBUG SLEEP. It may return early, as in virtual time.</summary>
    void Sleep(int durationMs)
    {
    }

    /// <summary>
    /// Fills a buffer with random bytes that nobody can predict, for passwords (ACL GENPASS). The numbers of the node's own generator can
    /// be computed from earlier ones.
    /// </summary>
    void FillSecret(Span<byte> secret);

    /// <summary>
    /// Called by long scripts in the middle of a step: delivers the inputs that have arrived through <see cref="INode"/>, calls
    /// <see cref="INode.Tick"/>, and sends output. The node buffers the inputs that it cannot process yet.
    /// </summary>
    void Pump();

    /// <summary>
    /// Whether inputs are let in wherever they can be, however little time has passed: a script calls <see cref="Pump"/> before and after
    /// each of its commands, and a command that yields takes its smallest slices. A simulator finds rare orders of events with this.
    /// </summary>
    bool InterruptsAtEachChance => false;

    /// <summary>The units of work after which the next step of background work ends, if its time lasts. A simulator draws this.</summary>
    int StepUnits() => InterruptsAtEachChance ? 16 : int.MaxValue - 1;

    /// <summary>Writes a line to the node's log.</summary>
    void Log(LogLevel level, string text);

    /// <summary>Opens a listener. The result is <see cref="INode.ListenerOpened"/>.</summary>
    void Listen(Listener listener);

    /// <summary>Closes a listener. The connections that it has accepted stay open.</summary>
    void StopListening(Listener listener);

    /// <summary>
    /// Opens a connection. The result is <see cref="INode.LinkOpened"/> or <see cref="INode.LinkClosed"/>.
    /// </summary>
    void Connect(Link link);

    /// <summary>Sends <see cref="Link.Output"/> at the end of the iteration. Further calls until then cost nothing.</summary>
    void Flush(Link link);

    /// <summary>
    /// Offers a connection whose output is empty three parts, now. Returns how many bytes it has taken, which may always be none.
    /// </summary>
    int SendNow(Link link, ReadOnlySpan<byte> head, ReadOnlySpan<byte> body, ReadOnlySpan<byte> tail) => 0;

    /// <summary>
    /// Closes a connection, at once or after its output has been sent. Nothing about it is reported any more.
    /// </summary>
    void Close(Link link, CloseMode mode);

    /// <summary>Stops or resumes reading from a connection, for backpressure.</summary>
    void SetReading(Link link, bool reading);

    /// <summary>
    /// Closes a connection with <see cref="LinkFault.TimedOut"/> when the machine of the peer has not acknowledged sent bytes for this
    /// time. 0: the limit of the system, which can be 15 minutes. The kernel acknowledges, so a busy process does not cause a timeout.
    /// </summary>
    void SetAckTimeout(Link link, int timeoutMs);

    /// <summary>
    /// Returns at once how many bytes the machine of the peer is known to have acknowledged, counted without encryption and with those
    /// that the host has relayed by itself. It may be too low, and catches up in later calls. A host that cannot tell returns 0.
    /// </summary>
    long DeliveredBytes(Link link) => 0;

    /// <summary>
    /// Runs a file operation or a computation outside the event loop. Each <see cref="Worker"/> runs its work one by one, in order. The
    /// result is <see cref="INode.WorkDone"/>.
    /// </summary>
    void Submit(Work work);

    /// <summary>Ends the node with this exit code, after its output has been sent and its work is done.</summary>
    void Exit(int code);

    /// <summary>Reads facts about the process and its machine for INFO: process id, memory, CPU time.</summary>
    ProcessFacts Facts();

    /// <summary>Reads only the resident memory among these facts, which may be cheaper.</summary>
    long ResidentBytes() => Facts().ResidentBytes;

    /// <summary>Reads how much more memory the processes of the machine or the container can safely take together.</summary>
    long SpareBytes() => long.MaxValue;

    /// <summary>The threads that read and write the sockets of clients, besides that of the node.</summary>
    IReadOnlyList<IoThreadCounts> IoThreads => [];
}

/// <summary>
/// The inputs of a node. Each has the time of its step. That of bytes is later than their arrival. Within a batch, the monotonic clock
/// advances by a tenth of a second at most, except through <see cref="IHost.Pump"/>.
/// </summary>
public interface INode
{
    /// <summary>The first input: the node opens its listeners and files.</summary>
    void Start(StepTime now);

    /// <summary>The result of <see cref="IHost.Listen"/>; <paramref name="error"/> is null, or the error message of the system.</summary>
    void ListenerOpened(StepTime now, Listener listener, string? error);

    /// <summary>
    /// A client or peer has connected to a <see cref="Link.Listener"/>, or a connection of <see cref="IHost.Connect"/> is open.
    /// </summary>
    void LinkOpened(StepTime now, Link link);

    /// <summary>Bytes have been received. They are valid only during the call.</summary>
    void Received(StepTime now, Link link, ReadOnlySpan<byte> bytes);

    /// <summary>These bytes will probably be received next. The node may fetch memory for them, and changes nothing.</summary>
    void Foresee(ReadOnlySpan<Arrival> arrivals)
    {
    }

    /// <summary>All output of a connection with <see cref="Link.WantsDrained"/> has been passed to the kernel.</summary>
    void Drained(StepTime now, Link link);

    /// <summary>The peer or an error has closed a connection, or it could not be opened.</summary>
    void LinkClosed(StepTime now, Link link, LinkFault fault);

    /// <summary>Submitted work is done. The object contains its result.</summary>
    void WorkDone(StepTime now, Work work);

    /// <summary>Called at <see cref="NextWake"/> at the latest, possibly earlier.</summary>
    void Tick(StepTime now);

    /// <summary>All inputs of the iteration have been delivered; after this call, the output is sent.</summary>
    void EndBatch(StepTime now);

    /// <summary>A signal requests a shutdown.</summary>
    void StopRequested(StepTime now, StopReason reason);

    /// <summary>A signal requests that changed files are read again: certificates and keys.</summary>
    void ReloadRequested(StepTime now)
    {
    }

    /// <summary>A TLS handshake has failed, with a client or another node. The log of the host has the reason.</summary>
    void HandshakeFailed()
    {
    }

    /// <summary>The first input after an iteration in which the node was busy. It has read and sent nothing for this long.</summary>
    void WasBusy(StepTime now, long durationMs)
    {
    }

    /// <summary>What the host is to do if the node becomes busy now. Null from the start if no other node watches this one.</summary>
    BusyPlan? BusyPlan => null;

    /// <summary>The latest time for the next <see cref="Tick"/>.</summary>
    MonotonicMs NextWake { get; }

    /// <summary>The current phase, which the host reports to its supervisor.</summary>
    NodePhase Phase => NodePhase.Ready;

    /// <summary>Whether the node is a replica: its lines in the log have an S instead of an M.</summary>
    bool IsReplica => false;

    /// <summary>The state of the node for a crash report: INFO and the last commands.</summary>
    string CrashNotes() => "";
}

/// <summary>The phases of a node.</summary>
public enum NodePhase
{
    /// <summary>It is loading its data, or does not listen yet.</summary>
    Starting,

    /// <summary>It serves clients.</summary>
    Ready,

    /// <summary>It is shutting down: it saves its data, or waits for its replicas.</summary>
    Stopping,
}

/// <summary>The levels of the log, as <c>loglevel</c> orders them.</summary>
public enum LogLevel
{
    Debug,
    Verbose,
    Notice,
    Warning,
}

/// <summary>When a connection is closed.</summary>
public enum CloseMode
{
    /// <summary>At once; unsent output is lost.</summary>
    Now,

    /// <summary>After its output has been sent. No more input is read.</summary>
    AfterFlush,
}

/// <summary>Why a connection was closed or could not be opened.</summary>
public enum LinkFault
{
    /// <summary>The peer has closed it.</summary>
    ClosedByPeer,

    /// <summary>The peer has reset it.</summary>
    Reset,

    /// <summary>
    /// The machine of the peer refused it (ECONNREFUSED): no process listens there, or a firewall rejects connections.
    /// </summary>
    Refused,

    /// <summary>There was no response in time.</summary>
    TimedOut,

    /// <summary>There is no route to the peer, or connecting is not permitted.</summary>
    Unreachable,

    /// <summary>The address is invalid, or the local address cannot be used.</summary>
    BadAddress,

    /// <summary>The TLS handshake failed. The log of the host has the reason.</summary>
    Tls,

    /// <summary>Anything else.</summary>
    Other,
}

/// <summary>The text of a <see cref="LinkFault"/> for a log.</summary>
public static class LinkFaultText
{
    /// <summary>Like "Connection refused".</summary>
    public static string Text(this LinkFault fault) => fault switch
    {
        LinkFault.ClosedByPeer => "Connection closed by peer",
        LinkFault.Reset => "Connection reset by peer",
        LinkFault.Refused => "Connection refused",
        LinkFault.TimedOut => "Connection timed out",
        LinkFault.Unreachable => "No route to host",
        LinkFault.Tls => "TLS handshake failed",
        LinkFault.BadAddress => "Cannot assign requested address",
        _ => "Input/output error",
    };
}

/// <summary>Why a node is asked to stop.</summary>
public enum StopReason
{
    /// <summary>SIGTERM.</summary>
    Terminate,

    /// <summary>SIGINT.</summary>
    Interrupt,
}

/// <summary>Facts about the process and its machine. The limit of open files leaves room for <c>MaxClients</c>.</summary>
public readonly record struct ProcessFacts(
    int ProcessId,
    string System,
    string Multiplexing,
    string Executable,
    string ConfigFile,
    long ResidentBytes,
    long PeakResidentBytes,
    long TotalSystemBytes,
    double UserCpuSeconds,
    double SystemCpuSeconds,
    double LoopUserCpuSeconds,
    double LoopSystemCpuSeconds,
    int MaxClients,
    string Supervisor = "no",
    Build Build = default)
{
    /// <summary>The memory that a container or a resource limit allows the process; 0 if none is known.</summary>
    public long CapBytes { get; init; }

    /// <summary>The CPUs that the process may use, with the limit of a container rounded up; 0 if that is not known.</summary>
    public int CpuCount { get; init; }

    /// <summary>The memory of the machine, or the cap if that is lower; 0 if it is not known.</summary>
    public long UsableBytes => CapBytes > 0 ? Math.Min(CapBytes, TotalSystemBytes) : TotalSystemBytes;
}
