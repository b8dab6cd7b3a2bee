using System;

namespace Hexad.Client;

/// <summary>How the server judges the directives <c>rename-command</c> and <c>user</c>. Tools have no table of its commands.</summary>
public sealed record DirectiveRules(
    Func<string, bool>? CommandExists, Func<string, bool>? CommandIsMissing, Func<string[], string?>? UserFault)
{
    /// <summary>Accepts all, in a program without the server.</summary>
    public static readonly DirectiveRules None = new(null, null, null);
}
