using System;
using System.Collections.Generic;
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

    /// <summary>Whether a call may change what the next one sees. False if it captures only constants and such functions.</summary>
    public bool MayKeepState()
    {
        if (Captured.Length == 0) return false;
        HashSet<Closure> seen = [this];
        for (var open = new Stack<Closure>(seen); open.TryPop(out Closure? function);)
        {
            if (function.Captured.Length > 0 && SetsCaptured(function.Prototype)) return true;
            foreach (Cell cell in function.Captured)
            {
                if (cell.Value is { IsTruthy: true, IsNumber: false, IsString: false, IsFunction: false, Kind: not ValueKind.Boolean })
                    return true;
                if (cell.Value.AsClosure is { } inner && seen.Add(inner)) open.Push(inner);
            }
        }

        return false;
    }

    private static bool SetsCaptured(Prototype prototype) => Array.Exists(prototype.Functions, SetsCaptured)
        || Array.Exists(prototype.Code, static instruction => instruction.Operation == Operation.SetCaptured);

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
