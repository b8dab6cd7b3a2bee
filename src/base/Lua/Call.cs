using System;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Hexad.Lua.Compiler;
using Hexad.Lua.Runtime;

namespace Hexad.Lua;

/// <summary>
/// One call of a host function: its arguments, and where its results go. Valid until the function returns.
///
/// <code>
///   stack   … | function | argument 1 … argument n |
///             | result 1 …                            results replace the function and its arguments
/// </code>
/// </summary>
public readonly ref struct Call
{
    // Instead of a number of results: the coroutine is suspended; the function has raised an error.
    internal const int Yields = -2, Raises = -3;

    internal readonly Coroutine Thread;
    internal readonly int Slot;

    internal Call(Coroutine thread, int slot, int count)
    {
        Thread = thread;
        Slot = slot;
        Count = count;
    }

    public LuaState State => Thread.State;

    /// <summary>The number of arguments.</summary>
    public int Count { get; }

    /// <summary>
    /// The arguments. If the function calls back into Lua, the stack may move; the span then still shows the arguments, but they
    /// are no longer those that results overwrite.
    /// </summary>
    public Span<Value> Arguments => Thread.Stack.AsSpan(Slot + 1, Count);

    /// <summary>An argument, counted from 1 as scripts and error messages do; nil if there are fewer.</summary>
    public Value this[int number]
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => (uint)(number - 1) < (uint)Count ? Thread.Stack[Slot + number] : default;
    }

    /// <summary>Whether no Lua code sees the results: the call is a statement, or the outermost function returns them at once.</summary>
    public bool IsResultUnused
    {
        get
        {
            if (Thread.Depth < 1 || FunctionAt(Thread.Depth - 1) is not { } caller) return false;
            Instruction last = caller.Prototype.Code[Thread.Frames[Thread.Depth - 1].Position - 1];
            return last is { Operation: Operation.Call, C: 1 }
                || (last.Operation == Operation.TailCall && Thread.Depth == 1 && Thread == State.Main);
        }
    }

    /// <summary>Whether Lua code may see an error of this call: it runs in a coroutine, or below a host function such as pcall.</summary>
    public bool MayCatchErrors
    {
        get
        {
            for (int depth = 0; depth < Thread.Depth; depth++)
                if (FunctionAt(depth) is null) return true;
            return Thread != State.Main;
        }
    }

    private Closure? FunctionAt(int depth) => Thread.Stack[Thread.Frames[depth].Function].AsClosure;

    /// <summary>Returns nothing.</summary>
    public int Return() => 0;

    public int Return(Value result)
    {
        Thread.Stack[Slot] = result;
        return 1;
    }

    public int Return(Value first, Value second)
    {
        Thread.EnsureStack(Slot + 2);
        Thread.Stack[Slot] = first;
        Thread.Stack[Slot + 1] = second;
        return 2;
    }

    public int Return(Value first, Value second, Value third)
    {
        Thread.EnsureStack(Slot + 3);
        Thread.Stack[Slot] = first;
        Thread.Stack[Slot + 1] = second;
        Thread.Stack[Slot + 2] = third;
        return 3;
    }

    /// <summary>Returns any number of values; they may be arguments.</summary>
    public int Return(ReadOnlySpan<Value> results)
    {
        Thread.EnsureStack(Slot + results.Length);
        results.CopyTo(Thread.Stack.AsSpan(Slot));
        return results.Length;
    }

    /// <summary>Calls a function from within this one. The results are valid until the next call; errors pass through.</summary>
    public ReadOnlySpan<Value> Invoke(Value function, params ReadOnlySpan<Value> arguments) => Thread.Invoke(function, arguments);

    /// <summary>Raises an error, with the place of the call in front.</summary>
    [DoesNotReturn]
    public void Fail(string message) => State.ThrowAt(1, message);

    /// <summary>
    /// Ends the function with an error: <c>return call.Raise(value)</c>. Much cheaper than <see cref="Fail(Value)"/> where a script catches
    /// it.
    /// </summary>
    public int Raise(Value error)
    {
        State.Raised = State.ErrorOf(in error);
        return Raises;
    }

    /// <summary>Raises any value as an error, from wherever in the function.</summary>
    [DoesNotReturn]
    public void Fail(Value error) => State.ThrowValue(in error);

    /// <summary>Raises the error of an argument that cannot be used.</summary>
    [DoesNotReturn]
    public void FailArgument(int number, string message)
    {
        OperandName? name = Traceback.NameOfCallee(Thread);
        if (name?.Kind == NameKind.Method && --number == 0) Fail($"calling '{name.Value.Name}' on bad self ({message})");
        Fail($"bad argument #{number} to '{name?.Name ?? "?"}' ({message})");
    }

    [DoesNotReturn]
    public void FailType(int number, string expected) =>
        FailArgument(number, $"{expected} expected, got {(number > Count ? "no value" : this[number].TypeName)}");

    /// <summary>An argument that has to be there, whatever it is.</summary>
    public Value Any(int number)
    {
        if (number > Count) FailArgument(number, "value expected");
        return this[number];
    }

    /// <summary>A string, or a number as one.</summary>
    public LuaString Text(int number)
    {
        Value value = this[number];
        if (value.Ref is LuaString text) return text;
        if (!value.IsNumber) FailType(number, "string");
        return State.NumberToText(value.Number);
    }

    public LuaString? OptionalText(int number) => this[number].IsNil ? null : Text(number);

    /// <summary>A number, or a string that can be read as one.</summary>
    public double Number(int number)
    {
        if (!Arithmetic.TryNumber(this[number], out double result)) FailType(number, "number");
        return result;
    }

    public double Number(int number, double otherwise) => this[number].IsNil ? otherwise : Number(number);

    /// <summary>A number without its fraction.</summary>
    public long Integer(int number) => Arithmetic.ToInteger(Number(number));

    public long Integer(int number, long otherwise) => this[number].IsNil ? otherwise : Integer(number);

    public Table Table(int number)
    {
        if (this[number].Ref is not Table table)
        {
            FailType(number, "table");
            return null;
        }

        return table;
    }

    public Value Function(int number)
    {
        Value value = this[number];
        if (!value.IsFunction) FailType(number, "function");
        return value;
    }
}
