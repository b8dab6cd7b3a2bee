// One connection of a standby to its source. Any fault closes it: behind a load balancer, the next one may reach a better node.
//
//   reading the password ─▶ connecting ─▶ AUTH ─▶ DESCRIBE ─▶ idle ⇄ asking or fencing
using System;
using System.Text;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire.Resp;

namespace Hexad.ChangeLog;

internal sealed class SourceConnection(NodeState node, ServingModule serving, SourceLink owner) : ILinkOwner
{
    private const int SilentMs = 5 * LinkProtocol.ReplyMs;

    private Link? _link;
    private LinkReply? _reply;
    private byte[]? _password;
    private int _maxReplyBytes;
    private MonotonicMs _heardAt = node.Now.Monotonic;

    public ConnectionStage Stage { get; private set; }

    /// <summary>What the source has said of itself when the connection began.</summary>
    public SourceDescription? Source { get; private set; }

    public MonotonicMs NextWake => Stage is ConnectionStage.ReadingPassword or ConnectionStage.Idle or ConnectionStage.Closed
        ? ChangesModule.Never
        : _heardAt + PatienceMs;

    // A node that hangs should be given up soon, but on a busy machine some handshake has to end. The host limits its time.
    private int PatienceMs => _link is { IsInHandshake: true } ? SilentMs << owner.LateHandshakeCount : SilentMs;

    private Endpoint Address => owner.Address;

    public void Begin()
    {
        if (node.Options.StandbyPasswordFile is not { Length: > 0 } path)
        {
            Connect();
            return;
        }

        node.Host.Submit(new FileWork
        {
            Worker = Worker.Changes,
            Verb = FileVerb.Read,
            Path = path,
            MaxBytes = PasswordFile.MaxBytes + 1,
            WhenDone = work => TakePassword((FileWork)work),
        });
    }

    public void Ask(string[] request, int maxReplyBytes)
    {
        Invariant.That(Stage == ConnectionStage.Idle);
        Stage = ConnectionStage.Asking;
        SendRequest(request, maxReplyBytes);
    }

    public void Fence(string[] command)
    {
        Invariant.That(Stage == ConnectionStage.Idle);
        Stage = ConnectionStage.Fencing;
        SendCommand(command, maxReplyBytes: 0);
    }

    public void Tick()
    {
        if (node.Now.Monotonic < NextWake) return;
        SourceProblem problem = SourceProblem.Silent(Address, PatienceMs);
        if (_link is { IsInHandshake: true }) owner.LateHandshakeCount++;
        Fail(problem);
    }

    public void Close()
    {
        _link?.Close(node.Host, CloseMode.Now);
        (Stage, _link, _reply, _password) = (ConnectionStage.Closed, null, null, null);
    }

    void ILinkOwner.Opened(Link link)
    {
        string user = node.Options.StandbyUser ?? "";
        if (_password is null && user.Length == 0)
        {
            Greet();
            return;
        }

        var command = new CommandEncoder();
        command.Begin(3);
        command.Add("AUTH"u8);
        command.Add(LosslessUtf8.GetBytes(user.Length == 0 ? "default" : user));
        command.Add(_password ?? []);
        (Stage, _password) = (ConnectionStage.LoggingIn, null);
        Send(command, maxReplyBytes: 0);
    }

    void ILinkOwner.Received(Link link, ReadOnlySpan<byte> bytes)
    {
        if (Stage == ConnectionStage.Closed || bytes.IsEmpty) return;
        (_heardAt, owner.ReceivedBytes) = (node.Now.Monotonic, owner.ReceivedBytes + bytes.Length);
        LinkReplyKind kind = _reply?.Add(bytes) ?? LinkReplyKind.Malformed;
        if (kind == LinkReplyKind.Incomplete) return;
        LinkReply? reply = _reply;
        _reply = null;
        switch (Stage, kind)
        {
            case (ConnectionStage.LoggingIn, LinkReplyKind.Status): Greet(); break;
            case (ConnectionStage.LoggingIn, LinkReplyKind.Error): Fail(SourceProblem.OfLogin(Address, reply!.Text)); break;
            case (ConnectionStage.Fencing, LinkReplyKind.Error): TakeRefusedFence(reply!.Text); break;
            case (_, LinkReplyKind.Error): Fail(SourceProblem.OfError(Address, reply!.Text, node.Options.Advice)); break;
            case (_, LinkReplyKind.Status) when reply!.Text == LinkProtocol.Wait: SendRequest([LinkProtocol.Wait], _maxReplyBytes); break;
            case (ConnectionStage.Greeting, LinkReplyKind.Bulk): TakeGreeting(reply!.Body.Span); break;
            case (ConnectionStage.Asking, LinkReplyKind.Bulk) or (ConnectionStage.Fencing, LinkReplyKind.Status):
                Deliver(reply!.Body);
                break;
            default: Fail(SourceProblem.Malformed(Address)); break;
        }
    }

    void ILinkOwner.Drained(Link link)
    {
    }

    // A source or a load balancer may close a connection that nobody uses.
    void ILinkOwner.Closed(Link link, LinkFault fault)
    {
        _link = null;
        if (Stage is ConnectionStage.Idle or ConnectionStage.Closed) Close();
        else Fail(SourceProblem.OfLink(Address, fault));
    }

    private void Deliver(ReadOnlyMemory<byte> reply)
    {
        Stage = ConnectionStage.Idle;
        owner.Replied(reply);
    }

    // A cluster that lacks the command or denies it needs no seal any more once it has become a standby.
    private void TakeRefusedFence(string error)
    {
        if (Source is { IsStandby: true, Era: 0 } && error.Split(' ')[0] is "ERR" or "NOPERM") Deliver(default);
        else Fail(SourceProblem.OfFence(Address, error));
    }

    private void TakePassword(FileWork read)
    {
        if (Stage == ConnectionStage.Closed) return;
        string fault = read.Error;
        if (read.Fault == FileFault.None && (_password = PasswordFile.Parse(read.Result, out fault)) is not null) Connect();
        else Fail(new SourceProblem(SourceFault.Secret, $"Put the password into {read.Path}, or correct standby-password-file: {fault}"));
    }

    private void Connect()
    {
        (Stage, _heardAt) = (ConnectionStage.Connecting, node.Now.Monotonic);
        node.Host.Connect(_link = new Link(LinkKind.AsClient, node.Segments)
        {
            Remote = Address,
            FirstAddress = owner.FailureCount,
            Local = node.Source,
            UsesTls = node.Options.StandbyTls,
            ChecksHostName = owner.ChecksHostName,
            Owner = this,
        });
    }

    private void Greet()
    {
        Stage = ConnectionStage.Greeting;
        SendRequest(["DESCRIBE"], SourceDescription.MaxTextBytes);
    }

    private void TakeGreeting(ReadOnlySpan<byte> text)
    {
        if ((Source = SourceDescription.Decode(text)) is null) Fail(SourceProblem.Malformed(Address));
        else if (Source.Version != LinkProtocol.Version) Fail(SourceProblem.OtherVersion(Address));
        else
        {
            Stage = ConnectionStage.Idle;
            owner.Advance();
        }
    }

    private void SendRequest(string[] request, int maxReplyBytes) =>
        SendCommand(["XCHANGES", "LINK", $"{LinkProtocol.Version}", .. request], maxReplyBytes);

    private void SendCommand(string[] arguments, int maxReplyBytes)
    {
        var command = new CommandEncoder();
        command.Begin(arguments.Length);
        foreach (string argument in arguments) command.Add(Encoding.Latin1.GetBytes(argument));
        Send(command, maxReplyBytes);
    }

    private void Send(CommandEncoder command, int maxReplyBytes)
    {
        (_reply, _maxReplyBytes, _heardAt) = (new LinkReply(maxReplyBytes), maxReplyBytes, node.Now.Monotonic);
        _link!.Output.Write(command.Bytes);
        serving.Commit.SendIndependent(_link);
    }

    private void Fail(SourceProblem problem)
    {
        Close();
        owner.Fail(problem);
    }
}

internal enum ConnectionStage
{
    ReadingPassword,
    Connecting,
    LoggingIn,
    Greeting,
    Idle,
    Asking,
    Fencing,
    Closed,
}
