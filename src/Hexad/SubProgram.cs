using System;

using Hexad.Client;

namespace Hexad;

/// <summary>A command of the executable.</summary>
/// <param name="Name">The argument that selects it.</param>
/// <param name="Help">Describes it. Most starts of the executable need no description.</param>
/// <param name="Run">Takes the command as it was typed, and its arguments; returns the exit code.</param>
internal sealed record SubProgram(string Name, Func<ProgramHelp> Help, Func<string, string[], int> Run)
{
    /// <summary>The names of the executable that select it, too.</summary>
    public string[] OtherNames { get; init; } = [];
}

/// <summary>The commands for one task, as the help lists them.</summary>
internal sealed record ProgramGroup(string Title, SubProgram[] Programs);
