text: noon
