using System;
using System.Collections.Generic;
using Hexad.Lua;

namespace Hexad.Scripting;

/// <summary>A function that a library has registered.</summary>
public sealed record Function(string Name, Closure Body, ScriptFlags Flags, string? Description)
{
    /// <summary>Whether <see cref="DeclaredKeys"/> has proved that.</summary>
    internal bool UsesOnlyDeclaredKeys { get; set; }
}

/// <summary>A library of functions: its source, which is what is saved and replicated, and what it has registered.</summary>
public sealed class FunctionLibrary(string name, byte[] source)
{
    private const int OverheadBytes = 300, FunctionBytes = 150;

    private readonly List<Function> _functions = [];
    private readonly HashSet<string> _names = [];

    public string Name => name;

    public byte[] Source => source;

    /// <summary>In the order in which they were registered.</summary>
    public IReadOnlyList<Function> Functions => _functions;

    public long MemoryBytes => OverheadBytes + source.Length + ((long)Functions.Count * FunctionBytes);

    /// <summary>Adds a function; false if its name is taken.</summary>
    public bool TryAdd(Function function)
    {
        if (!_names.Add(function.Name)) return false;
        _functions.Add(function);
        return true;
    }

    public static bool IsName(ReadOnlySpan<char> name)
    {
        foreach (char c in name)
            if (!char.IsAsciiLetterOrDigit(c) && c != '_') return false;
        return name.Length > 0;
    }
}

/// <summary>Libraries, and their functions by name. Names of functions are unique over all libraries, whatever their case.</summary>
public sealed class FunctionLibraries
{
    private readonly SortedDictionary<string, FunctionLibrary> _libraries = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Function> _functions = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>In the order of their names.</summary>
    public SortedDictionary<string, FunctionLibrary>.ValueCollection All => _libraries.Values;

    public int Count => _libraries.Count;

    public int FunctionCount => _functions.Count;

    public long MemoryBytes { get; private set; }

    public FunctionLibrary? Find(string name) => _libraries.GetValueOrDefault(name);

    public Function? FindFunction(string name) => _functions.GetValueOrDefault(name);

    /// <summary>
    /// Adds a library, in place of one of the same name. An error if another library has a function of the same name; then nothing has
    /// changed.
    /// </summary>
    public string? Add(FunctionLibrary library)
    {
        FunctionLibrary? old = Find(library.Name);
        if (old is not null) Remove(old);
        foreach (Function function in library.Functions)
        {
            if (!_functions.ContainsKey(function.Name)) continue;
            if (old is not null) Link(old);
            return $"ERR Function {function.Name} already exists";
        }

        Link(library);
        return null;
    }

    public void Remove(FunctionLibrary library)
    {
        _libraries.Remove(library.Name);
        foreach (Function function in library.Functions)
            if (ReferenceEquals(FindFunction(function.Name), function)) _functions.Remove(function.Name);
        MemoryBytes -= library.MemoryBytes;
    }

    /// <summary>A copy that can be changed without this one.</summary>
    public FunctionLibraries Copy()
    {
        var copy = new FunctionLibraries();
        foreach (FunctionLibrary library in All) copy.Link(library);
        return copy;
    }

    private void Link(FunctionLibrary library)
    {
        _libraries.Add(library.Name, library);
        // As Redis: of names in one library that differ only in their case, one can be called.
        foreach (Function function in library.Functions) _functions.TryAdd(function.Name, function);
        MemoryBytes += library.MemoryBytes;
    }
}
