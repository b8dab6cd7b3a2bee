namespace Hexad.Core;

/// <summary>The versions that every program of Hexad reports. Nothing else in the source code names them.</summary>
public static class Versions
{
    /// <summary>The version of Hexad. The build reads it from this line, for the versions of assemblies and packages.</summary>
    public const string Hexad = "0.8.0";

    /// <summary>The oldest release of Hexad that can be in one cluster with this one.</summary>
    public const string OldestPeer = "0.8.0";

    /// <summary>The version of Redis that Hexad reports to clients and tools, which decide by it which commands to use.</summary>
    public const string Redis = "8.8.0";
}
