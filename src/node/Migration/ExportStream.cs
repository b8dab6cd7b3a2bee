// What a source sends to the target of a slot move, in order:
//
//   walks ─▶ page (raw copies) ─▶ worker encodes ─▶ RESTORE … ─▶ link
//   commands ─▶ wait behind the last page, if one is on its way ─▶ link
//
// A page can have the keys of several slots, and take several steps to fill.
using System;
using System.Collections.Generic;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Migration;

/// <summary>The stream of one <see cref="SlotExport"/>.</summary>
internal sealed class ExportStream(NodeState node, ServingModule serving, SlotExport export, ExportedValues values) : IDisposable
{
    private const int MaxPieces = 64;

    private readonly Queue<Piece> _encoding = [];
    private readonly Stack<Piece> _free = [];
    private readonly CommandEncoder _select = new();
    private Piece? _filling;
    private Piece? _last;
    private int _database = -1;
    private bool _isDisposed;

    /// <summary>The bytes that the link has got.</summary>
    public long SentBytes { get; private set; }

    /// <summary>When it has got the last of them.</summary>
    public MonotonicMs SentAt { get; private set; } = node.Now.Monotonic;

    /// <summary>The bytes of pages that are with the worker, and of the commands behind any page.</summary>
    public long WaitingBytes { get; private set; }

    /// <summary>Whether the link has got everything.</summary>
    public bool IsEmpty => _last is null;

    /// <summary>Whether the worker has as many pages as it may.</summary>
    public bool IsFull => _encoding.Count >= MaxPieces;

    /// <summary>Adds a SELECT to <paramref name="to"/>, unless the database is selected there.</summary>
    public static void Select(int database, CommandEncoder to, ref int selected)
    {
        if (selected == database) return;
        selected = database;
        to.Begin(2);
        to.Add("SELECT"u8);
        to.Add(database);
    }

    /// <summary>Takes the next records of a walk.</summary>
    public void Copy(SnapshotWalk walk, ref SliceBudget budget)
    {
        if (_filling is null) (_last, _database) = (_filling = _free.TryPop(out Piece? free) ? free : NewPiece(), -1);
        bool isComplete = walk.Fill(_filling.Page, SnapshotPage.SmallBytes, ref budget);
        if (isComplete && (!walk.IsFinished || _filling.Page.Length >= SnapshotPage.SmallBytes)) EndPage();
    }

    /// <summary>Gives the page that has begun to the worker.</summary>
    public void EndPage()
    {
        if (_filling is not { } piece) return;
        _filling = null;
        (piece.TakesParts, piece.MaxWholeBytes) = (export.TargetTakesParts, export.MaxWholeBytes);
        WaitingBytes += piece.Page.Length;
        _encoding.Enqueue(piece);
        node.Host.Submit(piece);
    }

    /// <summary>Sends a command for a database.</summary>
    public void Send(int database, ReadOnlySpan<byte> command)
    {
        _select.Clear();
        Select(database, _select, ref _database);
        Add(_select.Bytes);
        Add(command);
    }

    /// <summary>Sends commands that select their databases themselves, or need none.</summary>
    public void Send(ReadOnlySpan<byte> commands)
    {
        _database = -1;
        Add(commands);
    }

    /// <summary>Drops what has not been sent.</summary>
    public void Dispose()
    {
        _isDisposed = true;
        if (_encoding.Count == 0) values.Dispose();
    }

    private Piece NewPiece() => new(values) { Worker = Worker.Compute, WhenDone = work => Encoded((Piece)work) };

    private void Add(ReadOnlySpan<byte> commands)
    {
        if (_last is null)
        {
            Write(commands);
            return;
        }

        _last.Behind.AddEncoded(commands);
        WaitingBytes += commands.Length;
    }

    private void Encoded(Piece piece)
    {
        Piece first = _encoding.Dequeue();
        Invariant.That(piece == first);
        if (piece == _last) _last = null;
        WaitingBytes -= piece.Page.Length + piece.Behind.Length;
        if (_isDisposed)
        {
            Dispose();
            return;
        }

        if (!export.Accepts(piece.Needs, piece.Fault)) return;
        Write(piece.Commands.Bytes);
        Write(piece.Behind.Bytes);
        piece.Clear();
        _free.Push(piece);
        export.Advance();
    }

    private void Write(ReadOnlySpan<byte> commands)
    {
        Session session = export.Session;
        if (commands.IsEmpty || session.IsClosing) return;
        session.Link!.Output.Write(commands);
        (SentBytes, SentAt) = (SentBytes + commands.Length, node.Now.Monotonic);
        serving.Commit.Send(session.Link);
    }

    /// <summary>A page, and the commands that follow it. The worker touches all but <see cref="Behind"/>.</summary>
    private sealed class Piece(ExportedValues values) : Computation
    {
        public SnapshotPage Page { get; } = new();

        public CommandEncoder Commands { get; } = new();

        public CommandEncoder Behind { get; } = new();

        public bool TakesParts { get; set; }

        public long MaxWholeBytes { get; set; }

        /// <summary>What the target must have to read <see cref="Commands"/>.</summary>
        public FeatureSet Needs { get; private set; }

        public string? Fault { get; private set; }

        public void Clear()
        {
            Page.Clear();
            Commands.Clear();
            Behind.Clear();
        }

        public override void Run() => (Needs, Fault) = (values.Add(Page, TakesParts, MaxWholeBytes, Commands), values.Fault);
    }
}
