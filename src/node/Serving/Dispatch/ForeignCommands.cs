using System;
using System.Collections.Generic;

namespace Hexad.Serving;

/// <summary>
/// Commands that Redis 8.8, with the modules that come with it, or Valkey 9.1 have, and Hexad lacks. A configuration
/// that names them, in an ACL rule or in rename-command, is valid here: the rule is kept, and allows or denies nothing.
/// </summary>
public static class ForeignCommands
{
    // Deprecated since RediSearch 2.0, or for its own tests.
    private static readonly HashSet<string> Names =
        new(["ft.add", "ft.synadd", "_ft.config", "_ft.debug"], StringComparer.OrdinalIgnoreCase);

    /// <summary>Whether this is the name of such a command.</summary>
    public static bool Has(string name) => Names.Contains(name);
}
