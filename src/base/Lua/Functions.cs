using Hexad.Lua.Compiler;

namespace Hexad.Lua;

/// <summary>A Lua function with the variables it has captured and its table of globals.</summary>
public sealed class Closure
{
    internal readonly Prototype Prototype;
    internal readonly Cell[] Captured;

    /// <summary>The last measurement of <see cref="Runtime.Memory"/> that has counted this object.</summary>
    internal ushort Mark;

    internal Closure(Prototype prototype, Cell[] captured, Table environment)
    {
        Prototype = prototype;
        Captured = captured;
        Environment = environment;
    }

    /// <summary>About how much memory its code takes, with the functions in it.</summary>
    public long CodeBytes => CodeBytesOf(Prototype);

    private static long CodeBytesOf(Prototype prototype)
    {
        long bytes = prototype.Size;
        foreach (Prototype inner in prototype.Functions) bytes += CodeBytesOf(inner);
        return bytes;
    }

    /// <summary>Whether it uses local variables of the code around it, which outlast its calls.</summary>
    public bool CapturesVariables => Captured.Length > 0;

    /// <summary>The table with its global variables.</summary>
    public Table Environment { get; set; }

    /// <summary>The name of the chunk it was compiled from, as it was given.</summary>
    public string ChunkName => Prototype.ChunkName;
}

/// <summary>The body of a host function: reads its arguments from the call and returns what one of its Return methods returned.</summary>
public delegate int HostBody(Call call);

/// <summary>A function of the host that scripts can call.</summary>
public sealed class HostFunction(string name, HostBody body)
{
    internal readonly HostBody Body = body;

    public string Name { get; } = name;
}
