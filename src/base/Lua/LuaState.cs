using System;
using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Hexad.Lua.Compiler;
using Hexad.Lua.Libraries;
using Hexad.Lua.Runtime;
using Hexad.Lua.Syntax;

namespace Hexad.Lua;

/// <summary>
/// A Lua 5.1 world of its own: globals, strings, limits. States share nothing; each belongs to one thread at a time.
///
/// <code>
///   var state = new LuaState(hashSeed, memoryLimit);
///   state.Open(LuaLibraries.Base | LuaLibraries.String);
///   state.Globals[state.NewString("call")] = new HostFunction("call", call => call.Return(call.Text(1).Length));
///   if (state.TryLoad(source, "@user_script", out Closure? script, out LuaException? error)
///       &amp;&amp; state.TryCall(script, arguments, out ReadOnlySpan&lt;Value&gt; results, out error)) …
/// </code>
/// </summary>
public sealed class LuaState
{
    internal const int MaxShared = 40;
    internal const int MaxIndexSteps = 100;

    /// <summary>
    /// As long as a value in the database may be. Nothing interrupts the making of a string, so its length must end somewhere.
    /// </summary>
    internal const int MaxStringBytes = 512 << 20;

    private const int SharedStrings = 1024, MaxConstants = 20_000, MaxConstantLength = 128, StringBytes = 64;

    internal static readonly string[] EventNames =
    [
        "__add", "__sub", "__mul", "__div", "__mod", "__pow", "__unm", "__len", "__concat", "__eq", "__lt", "__le", "__index", "__newindex",
        "__call", "__tostring", "__metatable",
    ];

    internal readonly uint HashSeed;
    internal readonly Value[] Events = new Value[EventNames.Length];
    internal readonly Coroutine Main;
    internal readonly Memory Memory;
    internal Coroutine Current;

    /// <summary>Calls that nest on the stack of the process.</summary>
    internal int NativeCalls;

    /// <summary>The error that a host function has returned, on its way to whoever catches it.</summary>
    internal LuaException? Raised;

    /// <summary>Instructions until the next interrupt.</summary>
    internal int Budget = int.MaxValue;

    // The iterators of pairs and ipairs, which loops know.
    internal HostFunction? Next, NextIndex;

    private readonly LuaString?[] _shared = new LuaString?[SharedStrings];
    private readonly Dictionary<LuaString, LuaString> _constants = new(new ContentComparer());
    private readonly ConditionalWeakTable<object, StrongBox<long>> _addresses = [];
    private long _lastAddress;
    private int _interruptInterval = int.MaxValue;

    /// <param name="hashSeed">Any number that scripts cannot guess.</param>
    /// <param name="memoryLimit">Bytes that tables, strings and functions may take up, approximately.</param>
    public LuaState(uint hashSeed, long memoryLimit = long.MaxValue)
    {
        HashSeed = hashSeed;
        Memory = new Memory(this, memoryLimit);
        for (int i = 0; i < Events.Length; i++) Events[i] = Constant(EventNames[i]);
        Main = Current = new Coroutine(this) { Status = CoroutineStatus.Running };
        Globals = new Table(this);
    }

    /// <summary>The globals of the chunks that are loaded from now on.</summary>
    public Table Globals { get; set; }

    /// <summary>The metatable that all strings share.</summary>
    public Table? StringMetatable { get; set; }

    /// <summary>Bytes that scripts may use.</summary>
    public long MemoryLimit
    {
        get => Memory.Limit;
        set => Memory.Limit = value;
    }

    /// <summary>The error of a script that exceeds <see cref="MemoryLimit"/>.</summary>
    public string MemoryLimitError { get; set; } = "not enough memory";

    /// <summary>Bytes that are in use or were not yet found to be free again.</summary>
    public long MemoryUsed => Memory.Used;

    /// <summary>
    /// Called every <see cref="InterruptInterval"/> instructions. A text that it returns ends the script with that error, which the
    /// script cannot catch.
    /// </summary>
    public Func<string?>? Interrupt { get; set; }

    /// <summary>Called when a line begins in a function that was loaded to be followed.</summary>
    public Action<int>? LineReached { get; set; }

    public int InterruptInterval
    {
        get => _interruptInterval;
        set => Budget = _interruptInterval = value;
    }

    /// <summary>
    /// The functions that the host keeps for later calls. What they have captured is in use, although no global variable leads there.
    /// </summary>
    public Func<IEnumerable<Closure>>? KeptFunctions { get; set; }

    /// <summary>Where os.clock gets its seconds of processor time from.</summary>
    public Func<double>? Clock { get; set; }

    /// <summary>Where math.random gets its numbers from.</summary>
    public ScriptRandom Random { get; } = new();

    /// <summary>What a script can find the methods of strings in, if that is a table.</summary>
    internal Table? StringMethods
    {
        get
        {
            if (StringMetatable is not { } metatable) return null;
            ref Node node = ref metatable.Nodes[0];
            return node.Key.Ref == Events[(int)Event.Index].Ref ? node.Value.Ref as Table : null;
        }
    }

    /// <summary>Adds libraries to the globals.</summary>
    public void Open(LuaLibraries libraries) => Library.Open(this, libraries);

    /// <summary>What <c>tostring</c> makes of a value.</summary>
    public LuaString ToText(Value value) => BaseLibrary.ToText(Current, value).Ref as LuaString ?? Constant("");

    public Table NewTable(int listCapacity = 0, int hashCapacity = 0) => new(this, listCapacity, hashCapacity);

    /// <summary>A string of these bytes. Short ones are often the same object as before.</summary>
    public LuaString NewString(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length > MaxShared)
        {
            byte[] copy = NewBytes(bytes.Length);
            bytes.CopyTo(copy);
            return new LuaString(copy, HashSeed);
        }

        uint hash = LuaString.HashOf(bytes, HashSeed);
        ref LuaString? shared = ref _shared[hash % SharedStrings];
        if (shared is not null && shared.Hash == hash && bytes.SequenceEqual(shared.Bytes)) return shared;
        Charge(StringBytes + bytes.Length);
        return shared = new LuaString(bytes.ToArray(), hash, isHashed: true);
    }

    /// <summary>A number as scripts see it: up to 14 significant digits.</summary>
    public LuaString NumberToText(double number)
    {
        Span<byte> text = stackalloc byte[NumberFormat.MaxBytes];
        return NewString(text[..NumberFormat.Write(number, text)]);
    }

    /// <summary>A string of Latin-1 characters.</summary>
    public LuaString NewString(string text)
    {
        byte[] bytes = System.Text.Encoding.Latin1.GetBytes(text);
        return NewString(bytes);
    }

    /// <summary>Compiles a chunk. A syntax error is returned. <see cref="LineReached"/> follows its functions if they are to be.</summary>
    public bool TryLoad(
        ReadOnlySpan<byte> source, string chunkName, [NotNullWhen(true)] out Closure? function,
            [NotNullWhen(false)] out LuaException? error, bool isFollowed = false)
    {
        function = null;
        error = null;
        long held = Memory.Held;
        Memory.Attempts++;
        try
        {
            function = new Closure(ChunkCompiler.Compile(this, source.ToArray(), chunkName, isFollowed), [], Globals);
        }
        catch (LuaException failure) when (!failure.IsStop || NativeCalls == 0)
        {
            error = failure;
        }
        finally
        {
            Memory.Attempts--;
        }

        Memory.Held = held;
        return error is null;
    }

    /// <summary>Calls a function. Its results are valid until the next call; an error is returned.</summary>
    public bool TryCall(
        Value function, ReadOnlySpan<Value> arguments, out ReadOnlySpan<Value> results, [NotNullWhen(false)] out LuaException? error)
    {
        Coroutine thread = Current;
        int slot = thread.Top;
        results = default;
        ForgetResults();
        thread.EnsureStack(slot + 1 + arguments.Length);
        arguments.CopyTo(thread.Stack.AsSpan(slot + 1));
        thread.Stack[slot] = function;
        Memory.Attempts++;
        try
        {
            if (!TryCallAt(thread, slot, arguments.Length, out int count, out error)) return false;
            results = thread.Stack.AsSpan(slot, count);
            return true;
        }
        finally
        {
            Memory.Attempts--;
        }
    }

    /// <summary>
    /// The results of the last call are not needed any more: the memory of everything that only it has used can be freed. The next call
    /// does this as well.
    /// </summary>
    public void ForgetResults()
    {
        if (Current.Depth < 0) Current.Clear();
    }

    /// <summary>Calls the function at a place of the stack, and puts everything back as it was if it fails.</summary>
    internal bool TryCallAt(Coroutine thread, int slot, int count, out int results, [NotNullWhen(false)] out LuaException? error)
    {
        int depth = thread.Depth, nested = thread.Nested, native = NativeCalls;
        long held = Memory.Held;
        results = 0;
        error = null;
        try
        {
            results = thread.CallUnchecked(slot, count);
            if (results != Call.Raises) return true;
            error = Raised!;
        }
        catch (LuaException failure) when (!failure.IsStop || native == 0)
        {
            error = failure;
        }

        thread.Unwind(depth, nested);
        NativeCalls = native;
        Memory.Held = held;
        Current = thread;
        return false;
    }

    /// <summary>Raises an error; in a Lua function, with the place in front.</summary>
    [DoesNotReturn]
    internal void Throw(string message) => ThrowAt(0, message);

    [DoesNotReturn]
    internal void ThrowPlain(string message) => ThrowValue(NewString(message));

    [DoesNotReturn]
    internal void ThrowAt(int level, string message) => ThrowValue(NewString(Traceback.Where(Current, level) + message));

    [DoesNotReturn]
    internal void ThrowValue(in Value value, bool isStop = false) => throw ErrorOf(in value, isStop);

    internal LuaException ErrorOf(in Value value, bool isStop = false)
    {
        (string? chunkName, int line) = Traceback.Innermost(Current);
        return new LuaException(value, chunkName, line, isStop);
    }

    [DoesNotReturn]
    internal void ThrowType(string attempt, in Value value, string? name) =>
        Throw(name is null ? $"attempt to {attempt} a {value.TypeName} value" : $"attempt to {attempt} {name} (a {value.TypeName} value)");

    [DoesNotReturn]
    internal void ThrowMemory() => ThrowValue(Constant("not enough memory"u8));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void Charge(long bytes) => Memory.Charge(bytes);

    /// <summary>Charges what a library function needs until it returns.</summary>
    internal void Hold(long bytes) => Memory.Hold(bytes);

    /// <summary>Counts the work of a library function as if it were this number of instructions, for the time limit.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void ChargeWork(int instructions)
    {
        if ((Budget -= instructions) < 0) Interrupted();
    }

    internal void Interrupted(int position)
    {
        Current.Frames[Current.Depth].Position = position;
        Interrupted();
    }

    /// <summary>Calls the interrupt now: for functions of the host that took long by themselves.</summary>
    public void RunInterrupt() => Interrupted();

    internal void Interrupted()
    {
        Budget = _interruptInterval;
        if (Interrupt?.Invoke() is { } message) ThrowValue(NewString(message), isStop: true);
    }

    /// <summary>A number that tells objects apart in their texts. Only those that a script asks for get one.</summary>
    internal long AddressOf(object item)
    {
        UnrepeatableCount++;
        return _addresses.GetValue(item, _ => new StrongBox<long>(0x5500_0000_0000 + (32 * ++_lastAddress))).Value;
    }

    /// <summary>How often scripts have looked at an address or at the memory in use, which a second run would find changed.</summary>
    public long UnrepeatableCount { get; private set; }

    internal double ShowKilobytes()
    {
        UnrepeatableCount++;
        return Measure() / 1024.0;
    }

    /// <summary>Room for a string. The caller fills all of it.</summary>
    internal byte[] NewBytes(long length)
    {
        if (length > MaxStringBytes) ThrowMemory();
        Charge(length + StringBytes);
        ChargeWork((int)(length / 64));
        return GC.AllocateUninitializedArray<byte>((int)length);
    }

    /// <summary>A string that takes over an array of <see cref="NewBytes"/>.</summary>
    internal LuaString Adopt(byte[] bytes) => new(bytes, HashSeed);

    /// <summary>
    /// A string for the code and the libraries, the same object each time: the interpreter then finds a field by comparing references.
    /// </summary>
    internal LuaString Constant(ReadOnlySpan<byte> bytes)
    {
        LuaString text = NewString(bytes);
        if (bytes.Length > MaxConstantLength) return text;
        if (_constants.TryGetValue(text, out LuaString? known))
        {
            if (bytes.Length <= MaxShared) _shared[known.Hash % SharedStrings] = known;
            return known;
        }

        // Scripts that come and go must not leave their constants behind for ever. Two objects for one text only cost time.
        if (_constants.Count >= MaxConstants) _constants.Clear();
        _constants.Add(text, text);
        return text;
    }

    /// <summary>A string that scripts will often use as a constant, the same object as theirs. For names, not for data.</summary>
    public LuaString Constant(string text) => Constant(System.Text.Encoding.Latin1.GetBytes(text));

    internal Value MetamethodOf(in Value value, Event symbol) => MetamethodOf(MetatableOf(in value), symbol);

    internal Value MetamethodOf(Table? metatable, Event symbol)
    {
        if (metatable is null || (metatable.AbsentEvents & (1u << (int)symbol)) != 0) return default;
        Value handler = metatable.Get((LuaString)Events[(int)symbol].Ref!);
        if (handler.IsNil) metatable.AbsentEvents |= 1u << (int)symbol;
        return handler;
    }

    internal Table? MetatableOf(in Value value) => value.Ref switch
    {
        Table table => table.Metatable,
        LuaString => StringMetatable,
        UserData data => data.Metatable,
        _ => null,
    };

    /// <summary>A script's write to a table, without metamethods.</summary>
    internal void SetRaw(Table table, in Value key, in Value value)
    {
        if (table.IsReadOnly) Throw("Attempt to modify a readonly table");
        if (key.IsNil) Throw("table index is nil");
        table.Set(in key, in value);
    }

    /// <summary>The calls of followed functions that are under way, the innermost first: for debuggers.</summary>
    public List<FollowedCall> FollowedCalls() => FollowedCall.Of(Current);

    /// <summary>Visits everything that scripts can reach, and returns how many bytes are in use.</summary>
    public long Measure() => Memory.Measure();

    /// <summary>As <see cref="Measure"/>, but returns the last result if nothing has been allocated since.</summary>
    public long MeasureIfGrown() => Memory.MeasureIfGrown();

    /// <summary>There are other <see cref="KeptFunctions"/>, so that the last result of <see cref="Measure"/> is outdated.</summary>
    public void ForgetMeasure() => Memory.ForgetMeasure();

    private sealed class ContentComparer : IEqualityComparer<LuaString>
    {
        public bool Equals(LuaString? left, LuaString? right) => left is not null && right is not null && left.ContentEquals(right);

        public int GetHashCode(LuaString text) => (int)text.Hash;
    }
}
