using System;
using System.Collections.Generic;
using System.Runtime.CompilerServices;
using System.Text;
using Hexad.Lua.Compiler;

namespace Hexad.Lua.Runtime;

/// <summary>
/// Counts what a state uses. Every allocation is added; nobody says what has become free. So when the sum reaches a mark, everything
/// that scripts can still reach is visited and added up, and that is the new sum. The next mark is a quarter of the limit
/// further: this is how much more than the limit may be in use for a moment, and why the visits cost little.
/// </summary>
internal sealed class Memory
{
    private const int CellBytes = 40, ClosureBytes = 56, StringBytes = 64, BytesPerStep = 256;

    private readonly LuaState _state;
    private readonly Stack<object> _pending = [];
    private long _limit;
    private long _used;
    private long _measured = -1;
    private long _nextMeasure;
    private ushort _mark;

    public Memory(LuaState state, long limit)
    {
        _state = state;
        Limit = limit;
    }

    public long Used => _used;

    /// <summary>
    /// The bytes that running library functions use for themselves, and that no script value refers to. The caller of such a function
    /// restores the old number.
    /// </summary>
    public long Held { get; set; }

    /// <summary>
    /// The number of running calls and compilations, which can fail. What the host allocates between them counts, but is never refused.
    /// </summary>
    public int Attempts { get; set; }

    public long Limit
    {
        get => _limit;
        set
        {
            _limit = value;
            _nextMeasure = value;
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Charge(long bytes)
    {
        if ((_used += bytes) > _nextMeasure) Check(bytes);
    }

    public long Measure()
    {
        _mark++;
        _used = Held;
        Visit(_state.Main);
        Visit(_state.Current);
        Visit(_state.Globals);
        if (_state.StringMetatable is { } strings) Visit(strings);
        if (_state.KeptFunctions is { } kept)
            foreach (Closure function in kept()) Visit(function);
        while (_pending.TryPop(out object? next)) VisitContent(next);
        _state.ChargeWork((int)Math.Min(_used / BytesPerStep, int.MaxValue / 2));
        return _measured = _used;
    }

    public long MeasureIfGrown() => _used == _measured ? _used : Measure();

    public void ForgetMeasure() => _measured = -1;

    public void Hold(long bytes)
    {
        Charge(bytes);
        Held += bytes;
    }

    private void Check(long bytes)
    {
        if (Attempts == 0) return;
        // The new object does not exist yet, so a large one is refused before it uses memory.
        _nextMeasure = long.MaxValue;
        long live = bytes > _limit ? 0 : Measure();
        _used = live + Math.Max(0, bytes);
        if (_used <= _limit)
        {
            _nextMeasure = _used + (_limit / 4);
            return;
        }

        _used = live;
        _nextMeasure = live + (_limit / 4);
        // The text is not charged: there is no room for it.
        _state.ThrowValue(_state.Adopt(Encoding.Latin1.GetBytes(_state.MemoryLimitError)));
    }

    private void Visit(in Value value)
    {
        if (value.Ref is not (null or Tag)) Visit(value.Ref);
    }

    private void Visit(object item)
    {
        switch (item)
        {
            case LuaString text when text.Mark != _mark:
                text.Mark = _mark;
                _used += StringBytes + text.Length;
                break;
            case Table table when table.Mark != _mark:
                table.Mark = _mark;
                _used += table.Size;
                _pending.Push(table);
                break;
            case Closure closure when closure.Mark != _mark:
                closure.Mark = _mark;
                _used += ClosureBytes + (closure.Captured.Length * 8L);
                _pending.Push(closure);
                break;
            case Coroutine thread when thread.Mark != _mark:
                thread.Mark = _mark;
                _used += thread.Size;
                _pending.Push(thread);
                break;
            case Cell cell when cell.Mark != _mark:
                cell.Mark = _mark;
                _used += CellBytes;
                _pending.Push(cell);
                break;
            case UserData { Metatable: { } metatable }:
                Visit(metatable);
                break;
        }
    }

    private void VisitContent(object item)
    {
        switch (item)
        {
            case Table table:
                foreach (ref readonly Value value in table.List) Visit(in value);
                foreach (ref readonly Node node in table.UsedNodes)
                {
                    Visit(in node.Key);
                    Visit(in node.Value);
                }

                if (table.Metatable is { } metatable) Visit(metatable);
                break;
            case Closure closure:
                foreach (Cell captured in closure.Captured) Visit(captured);
                Visit(closure.Environment);
                break;
            case Coroutine thread:
                // Above the top lie leftovers of finished calls.
                foreach (ref readonly Value value in thread.Stack.AsSpan(0, Math.Min(thread.Top, thread.Stack.Length))) Visit(in value);
                break;
            default:
                Visit(in ((Cell)item).Value);
                break;
        }
    }
}
