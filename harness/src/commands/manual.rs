//! `gauntlet completions` and `gauntlet manual`: both are generated from the definition of the command line.

use crate::cli::Cli;
use crate::console::print_line;
use clap::{Command, CommandFactory};
use clap_complete::Shell;
use clap_mangen::Man;
use gauntlet_core::error::WithContext;
use gauntlet_core::{Error, ExitCode};
use std::io;

/// Prints the completion script for a shell.
pub fn completions(shell: Shell) -> ExitCode {
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut Cli::command(), "gauntlet", &mut script);
    print_line(String::from_utf8_lossy(&script));
    ExitCode::Passed
}

/// Prints one manual page for all commands, in roff.
///
/// # Errors
/// The page cannot be rendered.
pub fn manual() -> Result<ExitCode, Error> {
    let page = page().with_context(|| "cannot render the manual page")?;
    print_line(String::from_utf8_lossy(&page));
    Ok(ExitCode::Passed)
}

fn page() -> io::Result<Vec<u8>> {
    let mut command = Cli::command().disable_help_subcommand(true);
    command.build();
    let mut page = Vec::new();
    Man::new(command.clone()).render(&mut page)?;
    add_subcommands(&command, &mut page)?;
    Ok(page)
}

fn add_subcommands(parent: &Command, page: &mut Vec<u8>) -> io::Result<()> {
    for command in parent.get_subcommands().filter(|command| !command.is_hide_set()) {
        let name = command.get_bin_name().unwrap_or(command.get_name());
        page.extend(format!(".SH \"{}\"\n", name.to_uppercase()).bytes());
        let man = Man::new(command.clone());
        let mut sections = Vec::new();
        man.render_synopsis_section(&mut sections)?;
        man.render_description_section(&mut sections)?;
        man.render_options_section(&mut sections)?;
        // They become subsections of the command's own.
        page.extend(String::from_utf8_lossy(&sections).replace("\n.SH ", "\n.SS ").bytes());
        add_subcommands(command, page)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_manual_has_the_options_of_nested_commands() {
        let page = String::from_utf8(page().unwrap()).unwrap();
        let (_, section) = page.split_once(".SH \"GAUNTLET CLUSTER UP\"").unwrap();
        assert!(section.split("\n.SH ").next().unwrap().contains("nodes"), "{section}");
    }
}
