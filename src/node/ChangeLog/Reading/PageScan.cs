using System;
using System.Collections.Generic;
using Hexad.Calls;
using Hexad.ChangeRules;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.ChangeLog;

/// <summary>Passes over files until a mark closes the last stamp of a page, and finds the stamp and the cause of each change.</summary>
internal sealed class PageScan(NodeState node, LogFiles files, PageWriter writer, IncomingRpc rpc, Action<PageScan> ended) : IScanTarget
{
    // A reader of few slots gets a shorter page, and no long wait.
    private const long MaxScannedBytes = 16 << 20;

    // The first one is being read.
    private Queue<LogFile> _files = new();

    // Null before the first mark: what precedes that is older than the page.
    private (long Offset, long Stamp)? _mark;

    // Null until the scan has come to the start of one.
    private (long Offset, Section Summary)? _section;
    private long? _skipsFrom;
    private long _partStamp, _offset;
    private (Label Kind, long Stamp) _removal;
    private int _database;
    private string? _fault;

    public ChangePage<StoredChange> Page => writer.Page;

    public ChangeStore Store => writer.Store;

    public bool IsComplete { get; private set; }

    public string? Fault => _fault ?? writer.Fault;

    public long ScannedBytes { get; private set; }

    public bool WantsMore => _skipsFrom is null && !IsOver;

    private bool IsOver => IsComplete || Fault is not null || rpc.IsCancelled;

    public void Begin(IEnumerable<LogFile> run, long offset)
    {
        _files = new Queue<LogFile>(run);
        Read(offset, isSection: offset == 0);
    }

    public void TakeLine(ReadOnlySpan<byte> line, long offset)
    {
        if (LogNotes.MarkOfLine(line) is not { } mark) return;
        if (ScannedBytes > MaxScannedBytes && mark.Stamp > writer.FirstStamp) Page.EndAt(ChangePosition.EndOf(mark.Stamp - 1));
        IsComplete = Page.IsCompleteAt(mark.Closed);
        if (_mark is { } last && last.Offset / Section.Bytes != offset / Section.Bytes)
        {
            EndSection(offset);
            _section = (offset, new Section(mark.Stamp));
            if (Skippable(offset) is not null) _skipsFrom = offset;
        }

        if (_section is var (start, summary)) _section = (start, (_mark is null ? new(mark.Stamp) : summary) with { Closed = mark.Closed });
        _mark = (offset, mark.Stamp);
    }

    public void TakeCommand(in Arguments call, ReadOnlySpan<byte> encoded, long offset)
    {
        if (_mark is not { Stamp: var marked }) return;
        (Label cause, long stamp) = _removal.Kind != Label.None ? _removal : (Label.None, _partStamp);
        _removal = default;
        CommandRow? row = node.Names.FindLogged(call);
        if (stamp <= 0) stamp = marked;
        if (row is null && Page.Concerns(stamp)) _fault = UnknownAt(offset);
        else if (!LogNotes.IsChange(row) && !LogNotes.IsBarrier(call)) TakeOther(row, call);
        else if (_database < node.Databases.VisibleCount && Page.Concerns(stamp))
            writer.Take(new FoundChange(row!, call, _database, cause, encoded, offset), stamp);
    }

    public void Reach(long offset) => (ScannedBytes, _offset) = (ScannedBytes + offset - _offset, offset);

    public void End(ScanFault? fault)
    {
        if (fault is { IsPermanent: true }) files.Lose(_files.Peek(), fault.Text);
        _fault ??= fault?.Text;
        if (WantsMore && _files.Count > 1) EndSection(Section.EndOfFile);
        long offset = _skipsFrom ?? Section.EndOfFile;
        while (!IsOver && _files.Count > 0)
        {
            if (offset == Section.EndOfFile)
            {
                _files.Dequeue();
                offset = 0;
            }
            else if (Skippable(offset) is { } section)
            {
                (offset, IsComplete) = (section.End, Page.IsCompleteAt(section.Closed));
            }
            else
            {
                Read(offset, isSection: true);
                return;
            }
        }

        ended(this);
    }

    private void Read(long offset, bool isSection)
    {
        (_offset, _mark, _skipsFrom, _section) = (offset, null, null, isSection ? (offset, default) : null);
        new FileScan(node, _files.Peek(), writer.Path = files.PathOf(_files.Peek()), offset, long.MaxValue, this).Begin();
    }

    private Section? Skippable(long offset) =>
        _files.Peek().Sections.TryGetValue(offset, out Section it) && !it.MayHave(writer.FirstStamp, Page.End.Stamp) ? it : null;

    // Only what lies behind the page is worth the memory: the next page would read it in vain, too.
    private void EndSection(long end)
    {
        if (_section is var (start, summary) && summary.Stamp > Page.End.Stamp) _files.Peek().Sections[start] = summary with { End = end };
    }

    // Without the name, which may be a secret.
    private string UnknownAt(long offset) => $"{writer.Path} has an unknown command at byte {offset}. "
        + "Start that node with the rename-command lines that it had when it wrote it";

    private void TakeOther(CommandRow? row, in Arguments call)
    {
        Label label = LogNotes.LabelOf(call, out long stamp);
        if (stamp > 0 && _section is var (start, summary) && stamp < summary.Stamp)
        {
            (long least, long greatest) = (Math.Min(summary.LeastLateStamp, stamp), Math.Max(summary.GreatestLateStamp, stamp));
            _section = (start, summary with { LeastLateStamp = least, GreatestLateStamp = greatest });
        }

        if (label == Label.Part) _partStamp = stamp;
        else if (label != Label.None) _removal = (label, stamp);
        else if (LogNotes.IsLinkedKey(call, out ReadOnlySpan<byte> key))
            writer.AddLinkedKey(key, _partStamp > 0 ? _partStamp : _mark!.Value.Stamp);
        else if (row?.Group == Group.Transactions) EndUnit();
        else if (row?.Has(Traits.SelectsDatabase) == true && NumberText.TryInt64(call[1], out long index)) _database = (int)index;
    }

    private void EndUnit()
    {
        _partStamp = 0;
        writer.ForgetLinkedKeys();
    }
}
