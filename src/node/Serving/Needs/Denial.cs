using Hexad.Commands;

namespace Hexad.Serving;

/// <summary>Why a call or a login was denied. As Redis: the order, by which the reason of several selectors is chosen.</summary>
public enum Denial : byte
{
    None,
    Database,
    Command,
    Key,
    Auth,
    Channel,

    /// <summary>No user has the name in a TLS certificate.</summary>
    TlsCertificate,
}

/// <summary>Where a denied call came from.</summary>
public enum CallOrigin : byte
{
    TopLevel,
    Multi,
    Lua,
}

/// <summary>Denials as clients see them.</summary>
public static class Denials
{
    /// <summary>The error text for a denied call, with the <paramref name="name"/> of the key or channel if it is given.</summary>
    public static string TextOf(Denial denial, SessionUser user, CommandRow row, string? name = null) => denial switch
    {
        Denial.Command => $"User {user.Name} has no permissions to run the '{row.FullName}' command",
        Denial.Database when name is null => "No permissions to access database",
        Denial.Database => $"User {user.Name} has no permissions to access database {name}",
        Denial.Key when name is null => "No permissions to access a key",
        Denial.Key => $"User {user.Name} has no permissions to access the '{name}' key",
        _ when name is null => "No permissions to access a channel",
        _ => $"User {user.Name} has no permissions to access the '{name}' channel",
    };
}
